# The node reloads a keystore that changes, but needs the key and the certificate in one file.
write_keystore() (
  umask 077
  cd /opt/kafka/config &&
    awk 1 /mnt/tls/tls.key /mnt/tls/tls.crt >keystore.new &&
    { cmp -s keystore.new keystore.pem || mv keystore.new keystore.pem; }
)
write_keystore || exit 1
while sleep 10; do write_keystore; done &
