#!/bin/bash
# Writes the stores of key_store_test.cc with keytool and openssl, and java.txt: what Java makes of each.
set -euo pipefail
cd "$(dirname "$0")"
export LC_ALL=C.UTF-8 JDK_JAVA_OPTIONS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
rm -f ./*.p12 ./*.jks

certificate() { # FILE NAME IS_CA [ISSUER]
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500 -subj "/CN=$2" \
    -addext "basicConstraints=CA:$3" -keyout "$work/$1.key" -out "$work/$1.crt" \
    ${4:+-CA "$work/$4.crt" -CAkey "$work/$4.key"} 2>/dev/null
}
certificate root root TRUE
certificate middle middle TRUE root
certificate server server FALSE middle
certificate partner partner TRUE
certificate namesake middle TRUE partner
cat "$work"/{partner,namesake,root,middle}.crt >"$work/others.crt"

export_key() { openssl pkcs12 -export -name server -inkey "$work/server.key" -in "$work/server.crt" -certfile "$work/others.crt" "$@"; }
export_key -passout pass:changeit -out openssl.p12
export_key -passout pass:changeit -legacy -out legacy.p12
export_key -passout pass:changeit -nomac -certpbe AES-256-CBC -out key-without-mac.p12
export_key -passout pass: -out empty-password.p12
openssl pkcs12 -export -nokeys -in "$work/others.crt" -passout pass:changeit -out openssl-trust.p12

trust_partner() { keytool -importcert -noprompt -alias partner -file "$work/partner.crt" -storepass changeit "$@"; }
copy_key() { keytool -importkeystore -srckeystore openssl.p12 -srcstorepass changeit -srcalias server -deststorepass changeit "$@"; }
copy_key -destkeystore both.p12
trust_partner -keystore both.p12
copy_key -destkeystore both.jks -deststoretype JKS -destkeypass of-the-key
trust_partner -keystore both.jks
trust_partner -keystore trust-without-mac.p12 -J-Dkeystore.pkcs12.{macAlgorithm,certProtectionAlgorithm}=NONE
keytool -genkeypair -keyalg RSA -keysize 2048 -validity 36500 -dname CN=self -storetype JKS -keystore self.jks \
  -storepass pässwört -keypass pässwört
keytool -genkeypair -keyalg EC -validity 36500 -dname CN=own-ca -ext bc=ca:true -alias ca -storetype JKS \
  -keystore two-keys.jks -storepass changeit -keypass changeit
copy_key -destkeystore two-keys.jks

java Oracle.java >java.txt <<END
openssl.p12|changeit|
legacy.p12|changeit|
key-without-mac.p12|changeit|
both.p12|changeit|
both.p12|wrong|
key-password.p12|changeit|of-the-key
key-password.p12|changeit|
both.jks|changeit|of-the-key
both.jks|changeit|
both.jks||of-the-key
both.jks|wrong|of-the-key
trust-without-mac.p12|changeit|
trust-without-mac.p12||
self.jks|pässwört|
END
