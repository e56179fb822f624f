/** A message from a thread that serves HTTP to the coordinator. */
export type HttpReport =
  /** In the order of the listeners. */
  | { readonly kind: 'listening'; readonly ports: readonly number[] }
  | { readonly kind: 'refused'; readonly message: string }
  | { readonly kind: 'warning'; readonly message: string; readonly reason: string }
  | { readonly kind: 'failed'; readonly message: string };
