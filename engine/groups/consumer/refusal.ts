/** An error for a client, in place of its answer. */
export interface Rejection {
  readonly errorCode: number;
  readonly errorMessage: string;
}

export function errorOf(errorCode: number, errorMessage: string): Rejection {
  return { errorCode, errorMessage };
}

export function isRejection(value: object): value is Rejection {
  return 'errorMessage' in value && 'errorCode' in value;
}
