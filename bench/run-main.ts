/** Runs a command of the bench. What it cannot do is one line and the exit status 2. */
export async function runMain(main: () => Promise<void>): Promise<void> {
  try {
    await main();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    process.stderr.write(`${error.message}\n`);
    // Also ends what the command has started.
    process.exit(2);
  }
}
