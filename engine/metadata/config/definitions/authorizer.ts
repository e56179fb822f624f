/** Keys of StandardAuthorizer, which Apache Kafka's brokers pass on to it. The columns are explained in ../definition-table.ts. */
export const authorizerTable = `
allow.everyone.if.no.acl.found | BOOLEAN | false | | medium | read-only | Whether resources that have no ACLs are open to all users.
super.users | STRING | | | high | read-only | Semicolon-separated principals that bypass ACLs, such as User:admin;User:broker. Include the nodes' own principals.
`;
