import { HttpError } from '../../common/http-error.ts';
import { refused } from '../../common/schemas/errors.ts';
import { StepBudget, TooManySteps } from './schema-format.ts';
import { SchemaReader } from './schema-reader.ts';
import { execute, type SchemaTask } from './schema-tasks.ts';

/** A task's result from a child process. Errors are sent as plain data, because IPC loses their class. */
export type SchemaOutcome = { readonly texts: readonly string[] } | { readonly code: number; readonly message: string };

const reader = new SchemaReader();

/** Runs a task with the full step budget. */
export function outcomeOf(task: SchemaTask): SchemaOutcome {
  try {
    return { texts: execute(task, reader, new StepBudget()) };
  } catch (error) {
    const rejection = error instanceof TooManySteps ? refused.invalidSchema(error.message) : error;
    if (rejection instanceof HttpError) return { code: rejection.code, message: rejection.message };
    throw error;
  }
}
