import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

interface Request {
  readonly title: string;
  /** A description of the action's effects. */
  readonly children?: ComponentChildren;
  /** The label of the confirm button. */
  readonly action: string;
}

interface OpenRequest extends Request {
  readonly respond: (isAgreed: boolean) => void;
}

let show: (request: OpenRequest) => void;

/** Asks the user to confirm an action, and resolves to the answer. */
export function confirmAction(request: Request): Promise<boolean> {
  return new Promise((respond) => show({ ...request, respond }));
}

/** Renders the confirmation dialog. */
export function Confirmations() {
  const [request, setRequest] = useState<OpenRequest>();
  const place = useRef<HTMLDialogElement>(null);
  show = setRequest;
  useEffect(() => {
    if (request !== undefined) place.current!.showModal();
  }, [request]);
  if (request === undefined) return null;
  const { title, children, action, respond } = request;
  const closed = (): void => {
    const isAgreed = place.current!.returnValue === 'yes';
    setRequest(undefined);
    respond(isAgreed);
  };
  return (
    <dialog ref={place} aria-labelledby="question" onClose={closed}>
      <h3 id="question">{title}</h3>
      {children}
      <div class="actions">
        <button type="button" onClick={() => place.current!.close()}>
          Cancel
        </button>
        <button type="button" class="danger" onClick={() => place.current!.close('yes')}>
          {action}
        </button>
      </div>
    </dialog>
  );
}
