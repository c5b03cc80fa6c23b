#!/bin/sh
# Runs @name@ with the libraries that came with it.
own=$(readlink -f "$0")
own=${own%/*/*}/lib/moldau
for each in /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem; do
  [ ! -r "$each" ] || export SSL_CERT_FILE="${SSL_CERT_FILE:-$each}"
done
export OPENSSL_MODULES="$own/libraries"
exec "$own/loaders/@name@/@name@" --library-path "$own/libraries" "$own/programs/@name@" "$@"
