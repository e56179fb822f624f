/** `millrace backup create`, `list`, `verify` and `prune` with one node. */
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { byLength } from '../support/nodes/run-length.ts';
import { ownAuthentication } from '../support/nodes/sasl-properties.ts';
import './backup/contents.ts';
import './backup/maintenance.ts';
import './backup/encryption.ts';
import './backup/resuming.ts';
import './backup/visibility.ts';
import { node } from './backup/node.ts';
import { checkTransactionsAtomic } from './backup/transactions.ts';

test('a transaction is backed up atomically, together with its offsets', () =>
  checkTransactionsAtomic(
    () => connect({ bootstrap: node.bootstrap, authenticate: ownAuthentication('PLAIN') }),
    byLength(8, 100),
  ));
