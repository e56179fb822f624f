import { controllerChannelLimits as limits } from '../../base/limits.ts';
import type { RequestSender } from '../../base/request-sender.ts';
import {
  highestCommonVersion,
  namedSoftwareVersion,
  requestApiVersions,
  type ServedRanges,
  servedRanges,
} from '../../rpc/api-versions.ts';
import type { ControllerNode } from './controller-channel.ts';

/** Requests to one node (engine/rpc). */
export interface RpcConnection extends RequestSender {
  /** Requests in flight complete with null. */
  close(): void;
}

/** The connection to a controller, and the versions that the controller serves. */
export class ControllerConnection {
  readonly node: ControllerNode;
  readonly rpc: RpcConnection;
  readonly #softwareVersion: string;
  /** Null until the controller has reported them. */
  #ranges: ServedRanges | null = null;

  constructor(node: ControllerNode, rpc: RpcConnection, softwareVersion: string) {
    this.node = node;
    this.rpc = rpc;
    this.#softwareVersion = softwareVersion;
  }

  get isReady(): boolean {
    return this.#ranges !== null;
  }

  /** The newest version of an API that both ends know; -1 if there is none. */
  versionOf(key: number, minVersion: number, maxVersion: number): number {
    return highestCommonVersion(this.#ranges?.get(key), { min: minVersion, max: maxVersion });
  }

  /** Sends ApiVersions to the controller. `done` gets false on failure. */
  negotiate(done: (isDone: boolean) => void): void {
    requestApiVersions(this.rpc, namedSoftwareVersion, this.#softwareVersion, limits.apiVersionsMs, (response) => {
      this.#ranges = response === null ? null : servedRanges(response);
      done(this.isReady);
    });
  }
}
