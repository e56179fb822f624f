import type { Command } from 'commander';

/** Shown after the options of `--help`, by command. */
const examples: Readonly<Record<string, readonly string[]>> = {
  millrace: [
    'millrace                                  # a broker on 127.0.0.1:9092',
    'millrace start server.properties          # a node with your configuration',
    'millrace topic create orders --partitions 6',
    "echo 'hello' | millrace produce orders",
    'millrace consume orders --follow',
    'millrace doctor broker1.example.com:9092  # diagnose connection problems',
  ],
  'millrace start': [
    'millrace start                                      # on 127.0.0.1:9092, with data in ./data',
    'millrace start server.properties --override num.partitions=6',
    'millrace start --port 0 --json --override log.dirs=/tmp/test-1',
  ],
  'millrace stop': ['millrace stop', 'millrace stop --node-id 2'],
  'millrace cluster': [
    'millrace cluster --nodes 3',
    'millrace cluster --nodes 3 --controllers 3 --dir /tmp/six --base-port 19092 --clean',
  ],
  'millrace init': [
    'millrace init host1 host2 host3',
    'millrace init host1 host2 host3 --racks a,b,c --ca-cert company-ca.pem --ca-key company-ca.key',
    'millrace init host1 host2 host3 --retention 30d --external a.example.com,b.example.com,c.example.com',
    'millrace init --add host4',
    'millrace init --add host5 --controller',
    'millrace init --update host1 --san host1=kafka.example.com,10.0.0.1',
    'millrace init --remove host3',
  ],
  'millrace node bootstrap': ['millrace node bootstrap --systemd', 'millrace node bootstrap /opt/millrace/config'],
  'millrace node accept-metadata-loss': ['millrace node accept-metadata-loss /var/lib/millrace'],
  'millrace node replay-journals': ['millrace node replay-journals /var/lib/millrace'],
  'millrace node add': ['millrace node add config/server.properties --server host1:9092', 'millrace node add 4'],
  'millrace node drain': ['millrace node drain 4', 'millrace node drain 4 --remove --throttle 200MB'],
  'millrace node replace': ['millrace node replace config/server.properties --server host1:9092'],
  'millrace node restart': [
    'millrace node restart 2',
    "millrace node restart --all --stop-with 'ssh $NODE_HOST sudo systemctl stop millrace' --start-with 'ssh $NODE_HOST sudo systemctl start millrace'",
  ],
  'millrace scrub run': ['millrace scrub run', 'millrace scrub run --topic orders --broker 2 --throttle 100MB'],
  'millrace scrub status': ['millrace scrub status'],
  'millrace scrub remove-strays': [
    'millrace scrub remove-strays --dry-run',
    'millrace scrub remove-strays --broker 2 --older-than 7d',
  ],
  'millrace scrub accept-loss': [
    'millrace scrub accept-loss orders --partition 3 --offsets 1200-1249',
    'millrace scrub accept-loss --all',
  ],
  'millrace balance plan': ['millrace balance plan', 'millrace balance plan --without 4 --format json > plan.json'],
  'millrace balance run': ['millrace balance run --throttle 100MB'],
  'millrace balance auto': ['millrace balance auto --every 600 --tolerance 20'],
  'millrace status': ['millrace status', 'millrace status --server broker1.example.com:9092 --format json'],
  'millrace topic list': ['millrace topic list --internal', 'millrace topic list --format json'],
  'millrace topic create': ['millrace topic create events --partitions 6 --config cleanup.policy=compact'],
  'millrace topic describe': ['millrace topic describe orders'],
  'millrace topic add-replicas': ['millrace topic add-replicas orders', 'millrace topic add-replicas --all'],
  'millrace topic add-partitions': ['millrace topic add-partitions orders --partitions 12'],
  'millrace topic delete': ['millrace topic delete orders events'],
  'millrace produce': [
    "echo 'hello' | millrace produce orders",
    'millrace produce orders --file orders.txt --key-separator :',
    'millrace produce copy --json < orders.json   # the output of `consume --format json`',
  ],
  'millrace consume': [
    'millrace consume orders --follow',
    'millrace consume orders --from 2026-12-23T10:00:00Z --count 10 --format json',
    'millrace consume orders --format json > orders.json',
  ],
  'millrace group list': ['millrace group list'],
  'millrace group describe': ['millrace group describe billing'],
  'millrace group members': ['millrace group members billing'],
  'millrace group rebalances': ['millrace group rebalances billing'],
  'millrace group reset': ['millrace group reset billing --topic orders --to 2026-12-23T10:00:00Z --dry-run'],
  'millrace group delete': ['millrace group delete billing'],
  'millrace remote check': [
    'millrace remote check config/server.properties',
    'millrace remote check config/server.properties --repair',
  ],
  'millrace remote rebuild': ['millrace remote rebuild config/server.properties --dry-run'],
  'millrace dlq list': ['millrace dlq list', 'millrace dlq list dlq.billing --group billing'],
  'millrace dlq show': ['millrace dlq show dlq.billing 0:17'],
  'millrace dlq replay': ['millrace dlq replay dlq.billing 0:17 0:18', 'millrace dlq replay dlq.billing --all'],
  'millrace dlq purge': ['millrace dlq purge dlq.billing --replayed'],
  'millrace config': ['millrace config topic orders --set retention.ms=86400000', 'millrace config broker 1 --all'],
  'millrace apply': ['millrace apply cluster.yaml --dry-run', 'millrace apply cluster.yaml teams/ --prune'],
  'millrace app add': [
    'millrace app add shop --produce orders --consume payments',
    "millrace app add billing --consume 'orders.*' --group 'billing-*' --out secrets/billing",
    'millrace app add mailer --queue mails --enqueue mails',
    'millrace app add totals --streams totals --consume orders --produce revenue',
  ],
  'millrace app list': ['millrace app list'],
  'millrace app remove': ['millrace app remove shop --dry-run', 'millrace app remove shop'],
  'millrace export': [
    'millrace export --registry http://127.0.0.1:8081 > cluster.yaml',
    'millrace export --only topics,quotas',
  ],
  'millrace backup create': [
    'millrace backup create --to s3://backups/prod --every 15m --metrics 0.0.0.0:9405',
    "millrace backup create --to /mnt/backups --topics 'orders,billing.*' --throttle 50MB",
  ],
  'millrace backup list': ['millrace backup list --from s3://backups/prod'],
  'millrace backup verify': ['millrace backup verify --from s3://backups/prod --all'],
  'millrace backup restore': [
    'millrace backup restore --from s3://backups/prod --topics orders',
    'millrace backup restore --from /mnt/backups --topics orders --as orders-old --at 2026-12-24T10:15 --dry-run',
  ],
  'millrace backup prune': [
    'millrace backup prune --from s3://backups/prod --keep-within 2d --keep-daily 30 --dry-run',
  ],
  'millrace mirror check': [
    "millrace mirror check --from old1:9092 --source-config old.properties --topics '.*' --acls",
  ],
  'millrace mirror create': [
    "millrace mirror create old --from old1:9092 --source-config old.properties --topics 'orders.*,payments' --acls",
    "millrace mirror create standby --from standby1:9092 --topics '.*' --reverse",
  ],
  'millrace mirror alter': [
    'millrace mirror alter old --throttle 50MB',
    'millrace mirror alter old --source-config new-password.properties',
  ],
  'millrace mirror status': ['millrace mirror status', 'millrace mirror status old --format json'],
  'millrace mirror pause': ['millrace mirror pause old'],
  'millrace mirror resume': ['millrace mirror resume old', 'millrace mirror resume old --topics orders'],
  'millrace mirror verify': [
    'millrace mirror verify old --source-config old.properties',
    'millrace mirror verify old --source-config old.properties --groups billing --no-records',
  ],
  'millrace mirror unfence': ['millrace mirror unfence old --topics orders'],
  'millrace mirror promote': [
    'millrace mirror promote old',
    'millrace mirror promote old --topics orders --fence --timeout 10m',
  ],
  'millrace mirror failover': ['millrace mirror failover primary'],
  'millrace mirror recover': ['millrace mirror recover old --dry-run', 'millrace mirror recover old --topics orders'],
  'millrace mirror delete': ['millrace mirror delete old', 'millrace mirror delete drill --delete-topics'],
  'millrace certificate node': ['millrace certificate node broker1.example.com 10.0.0.1'],
  'millrace certificate client': ['millrace certificate client alice'],
  'millrace certificate renew': ['millrace certificate renew', 'millrace certificate renew --ca-key /mnt/vault/ca.key'],
  'millrace certificate add-ca': ['millrace certificate add-ca shop audit'],
  'millrace certificate remove-ca': ['millrace certificate remove-ca shop audit'],
  'millrace password admin': ['millrace password admin'],
  'millrace password nodes': ['millrace password nodes add'],
  'millrace top': ['millrace top', 'millrace top --once --rows 20 --format json'],
  'millrace bench run': [
    'millrace bench --server b1:9092,b2:9092 --command-config client.properties',
    'millrace bench --server b1:9092 --against other:9092 --warm-up 60',
    'millrace bench --slo p99=20ms',
    'millrace bench --workload workloads/1-topic-16-partitions-1kb.yaml',
  ],
  'millrace bench produce': ['millrace bench produce --record-size 100 --batch-size 64KiB --compression lz4'],
  'millrace bench consume': ['millrace bench consume --consumers 8 --partitions 24'],
  'millrace bench latency': ['millrace bench latency --rate 10000', 'millrace bench latency --slo p99.9=50ms'],
  'millrace bench keyed': ['millrace bench keyed --against-home /opt/kafka --against-warm-up 180 --max-time 120'],
  'millrace bench durable': [
    'millrace bench durable --server b1:9092',
    'millrace bench durable --rate 20000 --against-home /opt/kafka --against-warm-up 180',
  ],
  'millrace bench fleet': [
    'millrace bench fleet --server b1:9092',
    'millrace bench fleet --rate 300,3000 --partitions 300',
    'millrace bench fleet --against-home /opt/kafka --against-warm-up 180',
  ],
  'millrace bench neighbours': ['millrace bench neighbours --only bulk reconnects --intensity 2'],
  'millrace bench backlog': ['millrace bench backlog --backlog 10GB --rate 50000'],
  'millrace bench scaling': ['millrace bench scaling', 'millrace bench scaling --nodes 1 --against-home /opt/kafka'],
  'millrace bench partitions': [
    'millrace bench partitions 20000 200000 --nodes 3 --in-use 7000',
    'millrace bench partitions 200000 --nodes 3 --in-use 2000 --written',
    'millrace bench partitions 10000 --server b1:9092',
  ],
  'millrace bench claims': ['millrace bench claims --server b1:9092', 'millrace bench claims --list'],
  'millrace bench compare': ['millrace bench compare before.json after.json --fail'],
  'millrace bench report': ['millrace bench report host1.json host2.json --merge --out total'],
  'millrace dashboards': ['millrace dashboards --out monitoring'],
  'millrace debug bundle': ['millrace debug bundle --config config/server.properties --log logs/kafkaServer.out'],
  'millrace doctor': ['millrace doctor', 'millrace doctor broker1.example.com:9092 --command-config client.properties'],
  'millrace gateway': ['millrace gateway --bootstrap-server broker1.example.com:9092 --listen http://127.0.0.1:8081'],
  'millrace completion': [
    'source <(millrace completion bash)',
    'millrace completion fish > ~/.config/fish/completions/millrace.fish',
  ],
};

/** Adds the examples to the help of a command and its subcommands. */
export function addExamples(command: Command, above = ''): void {
  const path = `${above}${command.name()}`;
  const lines = examples[path] ?? command.commands.flatMap((each) => examples[`${path} ${each.name()}`]?.[0] ?? []);
  if (lines.length > 0) {
    command.addHelpText('after', `\nExamples:\n${lines.map((line) => `  ${line}`).join('\n')}`);
  }
  for (const each of command.commands) addExamples(each, `${path} `);
}
