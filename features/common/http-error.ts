/** An error response in the format that schema registry and REST proxy clients expect. */
export class HttpError extends Error {
  /** Its first three digits are the HTTP status. */
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.name = 'HttpError';
    this.code = code;
  }

  get status(): number {
    return Number(String(this.code).slice(0, 3));
  }
}
