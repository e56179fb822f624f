/** The fields of an object without its methods: the plain data with which it passes to another thread. */
export type PlainData<Owner> = {
  readonly [Key in keyof Owner as Owner[Key] extends (...args: never) => unknown ? never : Key]: Owner[Key];
};
