/** An error that is returned to a client instead of a result. */
export interface Rejection {
  readonly errorCode: number;
  readonly errorMessage: string;
}

export function groupError(errorCode: number, errorMessage: string): Rejection {
  return { errorCode, errorMessage };
}

export function isRejection(value: object): value is Rejection {
  return 'errorMessage' in value && 'errorCode' in value;
}
