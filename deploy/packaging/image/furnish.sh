#!/usr/bin/env bash
# usage: furnish.sh ROOT
# Gives the program in ROOT/app what it needs of this Linux machine, and takes away what it never loads.
set -euo pipefail
root=$1
PATH=$PATH:/usr/sbin:/sbin

# Debuggers, tracing, and the parts of ASP.NET for web sites.
(
  cd "$root/app"
  rm -f createdump libmscordaccore.so libmscordbi.so libcoreclrtraceptprovider.so libclrgc*.so \
    Microsoft.AspNetCore.{Mvc,Razor,Components,SignalR,Identity,DataProtection,Server.IIS,Server.HttpSys}*.dll \
    Microsoft.Extensions.Identity*.dll Microsoft.JSInterop.dll
)

# The init process.
tini=$(command -v tini || true)
install "${tini:?an image needs the package tini}" "$root/app/tini"

# The public CAs, for S3.
install -m 644 /etc/ssl/certs/ca-certificates.crt "$root/app"

# .NET opens OpenSSL by its name, so no file says that it is needed.
openssl=$(ldconfig -p | awk '$1 == "libssl.so.3" && !found++ { print $NF }')
{
  echo "${openssl:?this machine has no libssl.so.3}"
  find "$root/app" -type f \( -name '*.so' -o ! -name '*.*' \) -exec ldd "$openssl" {} + |
    sed -n 's|.*[[:space:]]\(/[^ ]*\) (0x.*|\1|p'
} | sort -u | while read -r library; do
  install -D "$library" "$root$library"
done

# Their terms go with them.
for terms in /usr/share/doc/{libc6,libstdc++6,libssl3*,tini}/copyright; do
  [[ ! -f $terms ]] || install -D -m 644 "$terms" "$root$terms"
done

mkdir -p "$root/etc"
echo 'marekvs:x:65532:65532::/data:' >"$root/etc/passwd"
echo 'marekvs:x:65532:' >"$root/etc/group"
