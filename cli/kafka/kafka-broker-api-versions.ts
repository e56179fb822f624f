/** `bin/kafka-broker-api-versions.sh`: the versions of each API that brokers serve. */
import { apiVersionsText } from '../kit/api-versions-text.ts';
import type { Command } from '../kit/command.ts';
import { commandConfig, requiredBootstrapServer, serversOf } from '../kit/connection-options.ts';
import { describeCluster } from '../kit/describe-cluster.ts';
import { requireOptions } from '../kit/option-parser.ts';
import { type OptionProgram, parseOptionProgram } from '../kit/option-program.ts';
import { withClient } from '../kit/with-client.ts';

const program: OptionProgram = {
  summary: 'Show the versions of each API that brokers serve, and the newest one that this client can use.',
  options: [requiredBootstrapServer, commandConfig],
};

export const run: Command = async (parameters, { stdout, stderr }) => {
  const options = parseOptionProgram(program, parameters);
  requireOptions(options, 'bootstrap-server');
  const servers = serversOf(options);
  return withClient(servers, options.value('command-config'), { stderr }, async (client) => {
    const { brokers } = await describeCluster(client, servers);
    for (const { brokerId: id, ...broker } of brokers.sort((a, b) => a.brokerId - b.brokerId)) {
      stdout.write(`${await apiVersionsText(client, { id, ...broker })}\n`);
    }
    return 0;
  });
};
