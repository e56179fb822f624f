/** Runs a benchmark command. A failure prints one line and exits with status 2. */
export async function runMain(main: () => Promise<void>): Promise<void> {
  try {
    await main();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    process.stderr.write(`${error.message}\n`);
    // Exiting also kills the command's child processes.
    process.exit(2);
  }
}
