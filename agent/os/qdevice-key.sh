#!/bin/sh
# The key that a cluster presents to its QDevice server. It waits on one node until the server has answered the request.

qdevice_state=${RINGMASTER_ROOT:-}/var/lib/ringmaster-qdevice
qdevice_key=$qdevice_state/key.pem

# An earlier key is kept, so that an answer stays valid when the request is shown again.
create_qdevice_key() (
  command -v openssl >/dev/null || { echo 'The request needs the program openssl. Install its package.' >&2; exit 1; }
  [ ! -s "$qdevice_key" ] || exit 0
  umask 077
  mkdir -p "$qdevice_state" && openssl genrsa -out "$qdevice_key.new" 2048 2>/dev/null && sync "$qdevice_key.new" &&
    mv "$qdevice_key.new" "$qdevice_key"
)

# Prints nothing on a node without a key.
print_qdevice_public_key() { [ ! -s "$qdevice_key" ] || openssl pkey -in "$qdevice_key" -pubout -outform DER | base64 -w 0; }

# print_qdevice_request SUBJECT
print_qdevice_request() {
  request=$(openssl req -new -utf8 -key "$qdevice_key" -subj "$1") && echo "$request" | grep -v '^-' | tr -d '\n'
}

# Reads the signed certificate, and writes it with the key into a file for "corosync-qdevice-net-certutil -m".
bundle_qdevice_key() (
  umask 077
  cat > "$qdevice_state/cluster.crt" &&
    openssl pkcs12 -export -inkey "$qdevice_key" -in "$qdevice_state/cluster.crt" -name 'Cluster Cert' -passout pass: \
      -out "$qdevice_state/cluster.p12"
)

# Reads the encrypted key that the QDevice of the bundled engine has made, and prints it decrypted. Both in base64.
decrypt_qdevice_secret() {
  base64 -d | openssl pkeyutl -decrypt -inkey "$qdevice_key" -pkeyopt rsa_padding_mode:oaep | base64 -w 0
}

forget_qdevice_key() { rm -rf "$qdevice_state"; }
