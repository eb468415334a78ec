# "./dev.sh pack operator" lays out the context: the operator, .NET, and the few libraries that they load.
FROM scratch
COPY root/ /
USER 65532:65532

# The diagnostics of .NET would write to /tmp, which is not there. The authorities are for S3.
ENV DOTNET_EnableDiagnostics=0 SSL_CERT_FILE=/app/ca-certificates.crt

# SIGABRT does not end process 1, so a crashed operator could keep running there.
ENTRYPOINT ["/app/tini", "-s", "--", "/app/Marekvs.Operator"]
