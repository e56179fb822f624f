import type {
  TopologyDescriptionNode as Node,
  TopologyDescription,
} from '#engine/protocol/generated/streams-group-describe-response.js';
import { nodeType } from '#engine/protocol/streams-calls.ts';

/** A description in the form of `Topology.describe()` of Kafka Streams. */
export function topologyText({ subtopologies, globalStores }: TopologyDescription): string {
  const parts = [
    ...subtopologies.map(({ subtopologyId, nodes }) => partText(subtopologyId, nodes)),
    ...globalStores.map(({ source, processor }, index) =>
      partText(`${subtopologies.length + index} for global store (will not generate tasks)`, [source, processor]),
    ),
  ];
  return `Topologies:\n${parts.join('')}`;
}

function partText(title: string, nodes: readonly Node[]): string {
  const edges = nodes.flatMap(({ name, successors }) => successors.map((to) => ({ from: name, to })));
  const into = Map.groupBy(edges, ({ to }) => to);
  const lines = nodes.map((node) => nodeText(node, into.get(node.name)?.map(({ from }) => from) ?? []));
  return `   Sub-topology: ${title}\n${lines.map((line) => `    ${line}\n`).join('')}\n`;
}

function nodeText(node: Node, predecessors: readonly string[]): string {
  const list = (names: readonly string[]): string => [...new Set(names)].sort().join(', ');
  const [out, into] = [`\n      --> ${list(node.successors) || 'none'}`, `\n      <-- ${list(predecessors) || 'none'}`];
  if (node.nodeType === nodeType.source) return `Source: ${node.name} (topics: [${list(node.sourceTopics)}])${out}`;
  if (node.nodeType === nodeType.sink) return `Sink: ${node.name} (topic: ${node.sinkTopic})${into}`;
  return `Processor: ${node.name} (stores: [${list(node.stores)}])${out}${into}`;
}
