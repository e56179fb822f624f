import type { RequestSender } from '../base/request-sender.ts';
import {
  highestCommonVersion,
  namedSoftwareVersion,
  requestApiVersions,
  type ServedRanges,
  servedRanges,
} from './api-versions.ts';

/** The versions of an API that this node can use. */
export interface UsableVersions {
  readonly apiKey: number;
  readonly lowestVersion: number;
  readonly highestVersion: number;
}

/** Gets the version to use: null if the peer did not respond, -1 if no version is known to both. */
export type VersionCallback = (version: number | null) => void;

/** The peer's supported API versions, which are requested on first use and again after `forget`. */
export class ServedVersions {
  readonly #client: RequestSender;
  readonly #softwareVersion: string;
  readonly #timeoutMs: number;
  #ranges: ServedRanges | null = null;
  #waiting: ((ranges: ServedRanges | null) => void)[] | null = null;

  constructor(client: RequestSender, softwareVersion: string, timeoutMs: number) {
    this.#client = client;
    this.#softwareVersion = softwareVersion;
    this.#timeoutMs = timeoutMs;
  }

  /** Chooses the newest version that both know. */
  choose({ apiKey, lowestVersion, highestVersion }: UsableVersions, chosen: VersionCallback): void {
    const spoken = { min: lowestVersion, max: highestVersion };
    const choose = (ranges: ServedRanges | null): void => {
      chosen(ranges === null ? null : highestCommonVersion(ranges.get(apiKey), spoken));
    };
    if (this.#ranges !== null) choose(this.#ranges);
    else if (this.#waiting !== null) this.#waiting.push(choose);
    else {
      this.#waiting = [choose];
      this.#requestVersions();
    }
  }

  /** The connection is gone: the next one may lead to a node that serves other versions. */
  forget(): void {
    this.#ranges = null;
  }

  #requestVersions(): void {
    requestApiVersions(this.#client, namedSoftwareVersion, this.#softwareVersion, this.#timeoutMs, (response) => {
      this.#ranges = response === null ? null : servedRanges(response);
      const waiting = this.#waiting ?? [];
      this.#waiting = null;
      for (const each of waiting) each(this.#ranges);
    });
  }
}
