/** Run by test/features/embed/embed-ends.test.ts. Starts nodes, prints their PIDs, and exits in the requested way. */
import { startBroker, startCluster } from '#features/embed/index.ts';

const [way] = process.argv.slice(2);
if (way === 'wait') {
  const cluster = await startCluster({ nodes: 2 });
  // The other node must clean up this node's files.
  await cluster.nodes[0]!.kill();
  console.log(cluster.nodes[1]!.pid);
  setInterval(() => {}, 1000);
} else {
  const broker = await startBroker({ topics: ['orders'] });
  console.log(broker.node.pid);
  if (way === 'exit') process.exit(7);
  if (way === 'throw') throw new Error('as a test may');
  // Nothing keeps this process running, though its node was not stopped.
}
