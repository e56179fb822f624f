# The passwords reach the node through a config provider, and so are in no variable.
password_of() { sed 's/\r$//; s/[\\"]/\\&/g' "/mnt/users/$1"; }
login_of() {
  printf 'org.apache.kafka.common.security.plain.PlainLoginModule required username="%s" password="%s"' \
    "$1" "$(password_of "$1")"
}
users=
for user in $({ echo node; echo admin; ls /mnt/users; } | sort -u); do
  if [ -z "$(password_of "$user")" ] || [ "$(password_of "$user" | grep -c .)" -ne 1 ]; then
    echo "The Secret of sasl.secretName needs a password of one line under the key $user." >&2
    exit 1
  fi
  users="$users user_$user=\"$(password_of "$user")\""
done
(
  umask 077
  printf '%s%s;' "$(login_of node)" "$users" >/opt/kafka/config/node.jaas &&
    printf '%s;' "$(login_of admin)" >/opt/kafka/config/admin.jaas
) || exit 1
