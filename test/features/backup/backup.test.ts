/** `millrace backup create`, `list`, `verify` and `prune` with one node. */
import { test } from 'node:test';
import { connect } from '#client/client.ts';
import { ownAuthentication } from '../../support/nodes/sasl-properties.ts';
import './contents.ts';
import './maintenance.ts';
import './encryption.ts';
import './resuming.ts';
import './visibility.ts';
import { scaled } from '../../support/samples/seeds.ts';
import { node } from './node.ts';
import { checkTransactionsAtomic } from './transactions.ts';

test('a transaction is backed up atomically, together with its offsets', () =>
  checkTransactionsAtomic(
    () => connect({ bootstrap: node.bootstrap, authenticate: ownAuthentication('PLAIN') }),
    scaled(16),
  ));
