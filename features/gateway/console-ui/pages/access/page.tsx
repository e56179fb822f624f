import { Tabs } from '../../parts.tsx';
import { Permissions } from './permissions.tsx';
import { Quotas } from './quotas.tsx';
import { Users } from './users.tsx';

const tabs = { Users: '#/access', ACLs: '#/access/permissions', Quotas: '#/access/quotas' };

export function AccessPage({ part }: { readonly part: string }) {
  const current = part === 'permissions' ? 'ACLs' : part === 'quotas' ? 'Quotas' : 'Users';
  return (
    <>
      <h2>Access</h2>
      <Tabs tabs={tabs} current={current} />
      {current === 'Users' && <Users />}
      {current === 'ACLs' && <Permissions />}
      {current === 'Quotas' && <Quotas />}
    </>
  );
}
