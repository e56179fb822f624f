/** The response of `/console/api/health`. The front end imports these types, so this file imports no broker code. */
import type { BrokerHealth, Unknown } from '../../../health/parts.ts';

export { type BrokerHealth, type DiskHealth, denied, isUnknown, type Unknown } from '../../../health/parts.ts';

export interface HealthProblem {
  readonly severity: 'critical' | 'warning' | 'unknown';
  readonly text: string;
  /** The console's page for it, as the address after `#/`, and a label for the link. Null if no page helps. */
  readonly link: { readonly page: string; readonly label: string } | null;
  /** The check that found it, or those that could not run. Absent if it follows from the other parts of the report. */
  readonly checks?: readonly string[];
}

export interface ControllerHealth {
  readonly id: number;
  readonly isActive: boolean;
  /** It does not respond, or has lost its vote. */
  readonly isLost: boolean;
}

export interface PartitionHealth {
  /** Without the internal topics. */
  readonly topics: number;
  readonly internalTopics: number;
  readonly partitions: number;
  readonly offline: number;
  readonly underReplicated: number;
}

export interface LaggingGroup {
  readonly name: string;
  readonly state: string;
  readonly lag: number;
  readonly topics: readonly string[];
}

export interface GroupHealth {
  readonly count: number;
  /** The groups with the highest lag, highest first. */
  readonly lagging: readonly LaggingGroup[];
  /** Groups whose lag could not be read, or is hidden from the caller. */
  readonly unknownCount: number;
}

export interface DeadLetterHealth {
  /** The topics with the most dead letters, fullest first. */
  readonly topics: readonly { readonly topic: string; readonly count: number }[];
  /** Further topics that hold dead letters. */
  readonly moreCount: number;
  /** Topics that could not be checked, or are hidden from the caller. */
  readonly unknownCount: number;
}

export interface CertificateHealth {
  /** The certificates that expire first. Brokers usually share those of their CAs. */
  readonly earliest: readonly {
    readonly subject: string;
    readonly notAfterMs: number;
    readonly isDue: boolean;
    readonly brokers: readonly number[];
  }[];
  readonly count: number;
  /** Apache Kafka does not report its certificates. */
  readonly unsupportedBrokers: readonly number[];
}

export interface HealthReport {
  readonly atMs: number;
  /** The most severe first. */
  readonly problems: readonly HealthProblem[];
  readonly brokers: readonly BrokerHealth[] | Unknown;
  readonly controllers: readonly ControllerHealth[] | Unknown;
  readonly partitions: PartitionHealth | Unknown;
  readonly groups: GroupHealth | Unknown;
  readonly deadLetters: DeadLetterHealth | Unknown;
  readonly certificates: CertificateHealth | Unknown;
}
