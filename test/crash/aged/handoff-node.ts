/** Runs a node with two shards. At SIGUSR2, they exchange the partitions of the topics whose names begin with `handoff`. */
import { Node } from '#engine/coordinator/node.ts';
import { topicNameHashOfString } from '#engine/metadata/columns/placement.ts';
import { until } from '../../support/nodes/until.ts';
import { partitionStates } from './partition-states.ts';

async function handOff({ placement, handoffs }: Node): Promise<void> {
  for (const state of Object.keys(partitionStates)) {
    const slot = placement!.slotOf(topicNameHashOfString(`handoff.${state}`), 0);
    const from = placement!.ownerOf(slot);
    const attempt = () => new Promise<number>((resolve) => handoffs!.begin(from, 1 - from, [slot], resolve));
    await until(async () => !handoffs!.isInProgress && (await attempt()) === 1, `${state} is handed off`);
  }
  process.stderr.write('handed off\n');
}

const { start } = Node.prototype;
Node.prototype.start = function (this: Node) {
  process.on('SIGUSR2', () => handOff(this));
  return start.call(this);
};
await import(new URL('../../../bin/main.ts', import.meta.url).href);
