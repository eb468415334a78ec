# "./dev.sh pack image" or "native-image" lays out the context: the node, and the few libraries that it loads.
FROM scratch
COPY root/ /
COPY --chown=65532:65532 data/ /data/
USER 65532:65532
WORKDIR /data
VOLUME /data

# The diagnostics of .NET would write to /tmp, which is not there.
ENV MAREKVS_DATA_DIR=/data MAREKVS_RESP_ADDR=*:6379 MAREKVS_HTTP_ADDR=*:9121 DOTNET_EnableDiagnostics=0

# Clients, HTTP, and the other nodes.
EXPOSE 6379 9121 7373 7946/udp
ENTRYPOINT ["/app/marekvs"]
