/** Plans `kafka-storage.sh format` from the configuration and flags alone. */
import type { BrokerConfig } from '#engine/metadata/config/broker-config.ts';
import type { QuorumFormat } from '#engine/quorum/kraft-storage.ts';
import { CommandError } from '../command-error.ts';
import { type InitialLevels, initialLevels, parseFeatureLevel } from './feature-levels.ts';
import { type InitialUser, parseInitialUser } from './first-users.ts';
import { parseInitialControllers } from './initial-controllers.ts';

/** The flags of `kafka-storage.sh format`, as they were typed. */
export interface FormatFlags {
  readonly clusterId: string;
  readonly scram: readonly string[];
  readonly release: string | undefined;
  readonly features: readonly string[];
  readonly standalone: boolean;
  readonly noInitialControllers: boolean;
  readonly initialControllers: string | undefined;
}

export interface FormatPlan {
  readonly clusterId: string;
  readonly quorum: QuorumFormat;
  readonly levels: InitialLevels;
  readonly users: readonly InitialUser[];
}

/** 3.5-IV2 */
const scramSince = 11;

/** Throws CommandError. */
export function planFormat(config: BrokerConfig, options: FormatFlags): FormatPlan {
  const users = options.scram.map(parseInitialUser);
  const features = options.features.map(parseFeatureLevel);
  const quorum = planQuorum(config, options);
  const saysHow = options.standalone || options.noInitialControllers || options.initialControllers !== undefined;
  const isDynamic = config.voters.length === 0 && saysHow;
  const levels = initialLevels({ release: options.release, features, isDynamic });
  if (users.length > 0 && levels.metadataVersion < scramSince) {
    throw new CommandError('SCRAM is only supported in metadata.version 3.5-IV2 or later.');
  }
  return { clusterId: options.clusterId, quorum, levels, users };
}

function planQuorum(config: BrokerConfig, options: FormatFlags): QuorumFormat {
  const listener = config.controllerListenerNames[0];
  const voters =
    options.initialControllers === undefined ? null : parseInitialControllers(options.initialControllers, listener);
  if (options.standalone && !config.isController) {
    throw new CommandError('You can only use --standalone on a controller.');
  }
  if (config.voters.length > 0 && (options.standalone || voters !== null)) {
    throw new CommandError(
      'You cannot specify controller.quorum.voters and format the node with --initial-controllers or --standalone. ' +
        'If you want to use dynamic quorum, please remove controller.quorum.voters and specify ' +
        'controller.quorum.bootstrap.servers instead.',
    );
  }
  if (voters !== null) return { kind: 'initial-controllers', voters };
  if (options.standalone) {
    const { host, port } = config.advertisedControllerListeners[0];
    const endpoints = [{ name: listener, host: host === '' ? 'localhost' : host, port }];
    return { kind: 'standalone', endpoints };
  }
  if (config.isController && config.voters.length === 0 && !options.noInitialControllers) {
    throw new CommandError(
      'Because controller.quorum.voters is not set on this controller, you must specify one of the following: ' +
        '--standalone, --initial-controllers, or --no-initial-controllers.\n' +
        // Apache Kafka has no such hint. Following the first suggestion would create a new, empty cluster instead of
        // joining one.
        'Hint: a node that joins an existing cluster needs --no-initial-controllers.',
    );
  }
  return { kind: 'configured' };
}
