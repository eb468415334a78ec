# "./dev.sh pack image" or "native-image" lays out the context: the node, and the few libraries that it loads.
FROM scratch
COPY root/ /
COPY --chown=65532:65532 data/ /data/
USER 65532:65532
WORKDIR /data
VOLUME /data

# "bind" and "port" in a mounted redis.conf win over this client address.
ENV MAREKVS_DATA_DIR=/data MAREKVS_DEFAULT_RESP_ADDR=*:6379 MAREKVS_HTTP_ADDR=*:9121

# There is no /tmp: "marekvs import" buffers on the volume, and .NET creates no diagnostic sockets.
ENV TMPDIR=/data DOTNET_EnableDiagnostics=0

ENV SSL_CERT_FILE=/app/ca-certificates.crt

# Clients, HTTP, and the other nodes.
EXPOSE 6379 9121 7373 7946/udp

# SIGABRT does not end process 1, so a crashed node could keep running there.
ENTRYPOINT ["/app/tini", "-s", "--", "/app/marekvs"]
