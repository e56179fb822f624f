/** A failure whose message is for the operator. A command prints it and ends with status 1, and the console shows it. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
}

/** Invalid settings, detected before the command has done anything. */
export class SettingsError extends CommandError {}
