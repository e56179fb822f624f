import { path } from '../addresses.ts';
import { Tabs } from '../parts.tsx';
import { Settings } from './settings.tsx';

/** Used in place of a node ID to select the cluster-wide defaults. */
const all = 'all';

export function BrokerPage({ node, last }: { readonly node: string; readonly last: string }) {
  const isAll = node === all;
  // Keep the tab of the previously shown broker.
  const broker = isAll ? last : node;
  const tabs = {
    ...(broker !== '' && { [`Broker ${broker}`]: `#${path`/brokers/${broker}`}` }),
    'All brokers': `#${path`/brokers/${all}/${broker}`}`,
  };
  return (
    <>
      <h2>Settings of {isAll ? 'all brokers' : `broker ${node}`}</h2>
      <Tabs tabs={tabs} current={isAll ? 'All brokers' : `Broker ${node}`} />
      <Settings key={node} type="broker" name={isAll ? '' : node} />
    </>
  );
}
