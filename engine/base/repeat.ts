/**
 * A trampoline that runs `step` until it stops calling `again`, which it may do synchronously or later. A loop over a
 * whole segment therefore uses constant stack space.
 */
export function repeat(step: (again: () => void) => void): void {
  let running = false;
  let wanted = false;
  const again = () => {
    wanted = true;
    if (running) return;
    running = true;
    while (wanted) {
      wanted = false;
      step(again);
    }
    running = false;
  };
  again();
}
