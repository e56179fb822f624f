import { managerPrefix } from '../metadata/config/tier-classes.ts';

/** The configuration of a store is wrong. The message names the key, and shows no secret. */
export class StoreSettingsError extends Error {
  override readonly name = 'StoreSettingsError';
}

/** The properties under a prefix, read as Kafka's ConfigDef reads them: trimmed, and booleans in any case. */
export class BucketSettings {
  private readonly properties: ReadonlyMap<string, string>;
  private readonly prefix: string;

  constructor(properties: ReadonlyMap<string, string>, prefix: string) {
    this.properties = properties;
    this.prefix = prefix;
  }

  /** Selects the remote storage manager's settings from a broker's properties. */
  static ofBroker(properties: ReadonlyMap<string, string>): BucketSettings {
    return new BucketSettings(properties, managerPrefix(properties));
  }

  under(prefix: string): BucketSettings {
    return new BucketSettings(this.properties, this.prefix + prefix);
  }

  nameOf(key: string): string {
    return this.prefix + key;
  }

  error(key: string, problem: string): StoreSettingsError {
    return new StoreSettingsError(`${this.nameOf(key)} ${problem}`);
  }

  /** An empty value counts as unset. */
  text(key: string): string | undefined {
    return this.properties.get(this.nameOf(key))?.trim() || undefined;
  }

  required(key: string): string {
    const value = this.text(key);
    if (value === undefined) throw this.error(key, 'must be set');
    return value;
  }

  list(key: string): string[] {
    return (this.text(key) ?? '')
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== '');
  }

  flag(key: string): boolean | undefined {
    const value = this.text(key)?.toLowerCase();
    if (value === undefined) return undefined;
    if (value !== 'true' && value !== 'false') throw this.error(key, `must be true or false, not ${value}`);
    return value === 'true';
  }

  number(key: string, min: number, max: number): number | undefined {
    const value = this.text(key);
    if (value === undefined) return undefined;
    if (/^\+?\d+$/.test(value) && Number(value) >= min && Number(value) <= max) return Number(value);
    throw this.error(key, `must be a whole number from ${min} to ${max}, not ${value}`);
  }
}
