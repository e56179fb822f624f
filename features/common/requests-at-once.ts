/** How many small requests a command has in flight. */
export const requestsAtOnce = 16;
