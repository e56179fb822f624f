import { decodeKRaftVersionRecord } from '#engine/protocol/generated/k-raft-version-record.js';
import { decodeLeaderChangeMessage } from '#engine/protocol/generated/leader-change-message.js';
import { recordShapes } from '#engine/protocol/generated/record-shapes.js';
import { decodeSnapshotFooterRecord } from '#engine/protocol/generated/snapshot-footer-record.js';
import { decodeSnapshotHeaderRecord } from '#engine/protocol/generated/snapshot-header-record.js';
import { decodeVotersRecord } from '#engine/protocol/generated/voters-record.js';
import { ProtocolError } from '#engine/protocol/protocol-error.ts';
import { Reader } from '#engine/protocol/reader.ts';
import {
  controlRecordType,
  readControlRecordType,
  readEndTxnMarkerEpoch,
} from '#engine/protocol/records/control-records.ts';
import type { MessageShape } from '#engine/protocol/types.ts';
import { CommandError } from '#features/common/command-error.ts';
import { messageJson } from '../../kit/message-json.ts';
import type { RecordFields } from './record-fields.ts';

interface ControlRecordType {
  readonly label: string;
  readonly shape: MessageShape;
  decode(reader: Reader, version: number): { readonly version: number };
}

const described: Readonly<Record<number, ControlRecordType>> = {
  [controlRecordType.leaderChange]: {
    label: 'LeaderChange:',
    shape: recordShapes.LeaderChangeMessage,
    decode: decodeLeaderChangeMessage,
  },
  [controlRecordType.snapshotHeader]: {
    label: 'SnapshotHeader',
    shape: recordShapes.SnapshotHeaderRecord,
    decode: decodeSnapshotHeaderRecord,
  },
  [controlRecordType.snapshotFooter]: {
    label: 'SnapshotFooter',
    shape: recordShapes.SnapshotFooterRecord,
    decode: decodeSnapshotFooterRecord,
  },
  [controlRecordType.kraftVersion]: {
    label: 'KRaftVersion',
    shape: recordShapes.KRaftVersionRecord,
    decode: decodeKRaftVersionRecord,
  },
  [controlRecordType.kraftVoters]: {
    label: 'KRaftVoters',
    shape: recordShapes.VotersRecord,
    decode: decodeVotersRecord,
  },
};

/** Formats a control record. Throws CommandError if it is invalid. */
export function controlText(record: RecordFields): string {
  const { bytes, offset, keyAt, keyLength, valueAt, valueLength } = record;
  const type = readControlRecordType(bytes, keyAt, keyLength);
  if (type < 0) throw new CommandError(`the record at offset ${offset} has no valid control record key`);
  if (type === controlRecordType.abort || type === controlRecordType.commit) {
    const epoch = readEndTxnMarkerEpoch(bytes, valueAt, valueLength);
    if (epoch === null) throw new CommandError(`the marker at offset ${offset} has no epoch`);
    return `endTxnMarker: ${type === controlRecordType.abort ? 'ABORT' : 'COMMIT'} coordinatorEpoch: ${epoch}`;
  }
  const known = described[type];
  if (known === undefined) return `controlType: UNKNOWN(${type})`;
  try {
    const message = known.decode(new Reader(bytes, valueAt, valueAt + Math.max(0, valueLength)), 0);
    return `${known.label} ${messageJson(known.shape, message.version, message)}`;
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    throw new CommandError(`the control record at offset ${offset} cannot be read: ${error.message}`);
  }
}
