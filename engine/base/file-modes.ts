/**
 * The modes of created files and directories, before the umask. They hold records and credentials, so other users get no
 * access. The group keeps it, because Kubernetes and OpenShift share volumes through it.
 * native-bindings/durable-names.c has the same values.
 */
export const dataFileMode = 0o660;
export const dataDirectoryMode = 0o770;
