import { useCallback, useEffect, useState } from 'preact/hooks';

export interface Data<Value> {
  readonly value: Value | undefined;
  readonly problem: string;
  readonly reload: () => void;
}

/**
 * Loads data on mount, and reloads it after each pause of `everyMs`. The last response is kept until the next arrives.
 */
export function useData<Value>(load: () => Promise<Value>, keys: readonly unknown[], everyMs = 0): Data<Value> {
  const [value, setValue] = useState<Value>();
  const [problem, setProblem] = useState('');
  const [round, setRound] = useState(0);
  useEffect(() => {
    let isCurrent = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const run = async (): Promise<void> => {
      try {
        const response = await load();
        if (!isCurrent) return;
        setValue(() => response);
        setProblem('');
      } catch (error) {
        if (isCurrent) setProblem((error as Error).message);
      }
      again();
    };
    const again = (): void => {
      if (isCurrent && everyMs > 0) timer = setTimeout(() => (document.hidden ? again() : run()), everyMs);
    };
    run();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [...keys, round]);
  return { value, problem, reload: useCallback(() => setRound((each) => each + 1), []) };
}

/** Runs a button's action, and tracks whether it is running and why it failed. */
export function useAction(): [problem: string, run: (work: () => Promise<unknown>) => Promise<void>, isBusy: boolean] {
  const [problem, setProblem] = useState('');
  const [isBusy, setBusy] = useState(false);
  const run = async (work: () => Promise<unknown>): Promise<void> => {
    setBusy(true);
    setProblem('');
    try {
      await work();
    } catch (error) {
      setProblem((error as Error).message);
    } finally {
      setBusy(false);
    }
  };
  return [problem, run, isBusy];
}
