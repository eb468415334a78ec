using System.Net.Security;
using System.Security.Authentication;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Settings;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Tls;

/// <summary>
/// The credentials that hold now. Other options and changed files take their place once they are found to work, and count
/// from the next handshake on. While nothing uses TLS, no file is read and no library loaded.
/// </summary>
internal sealed class NodeTls : INodeTls, IDisposable
{
    private readonly Lock _lock = new();
    private readonly NodeSettings _settings;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ITimer _reload;
    private volatile State _state;
    private string? _told;

    public NodeTls(NodeSettings settings, TimeProvider time, ILogger logger)
    {
        (_settings, _time, _logger) = (settings, time, logger);
        Wanted = settings.Tls;
        _state = new State(Wanted);
        _reload = time.CreateTimer(
            static tls => ((NodeTls)tls!).Reload(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The options that hold.</summary>
    public TlsOptions Options => _state.Options;

    /// <summary>The options for <see cref="Apply"/>: a certificate and its key are set one by one, and fit only together.
    /// </summary>
    public TlsOptions Wanted { get; set; }

    /// <summary>Returns why options must not apply, or null.</summary>
    public Func<TlsOptions, string?> Validate { get; set; } = static _ => null;

    /// <summary>When the certificate for clients ends; null without one.</summary>
    public DateTimeOffset? ExpiresAt => _state.Credentials?.Certificate?.NotAfter.ToUniversalTime();

    private bool ServesClients => _settings.Get(SettingTable.TlsPort).IsOpen;

    /// <summary>Reads the files and lets the wanted options hold, or forgets them.</summary>
    /// <returns>Null, or what is wrong.</returns>
    public string? Apply()
    {
        lock (_lock)
        {
            TlsOptions options = Wanted;
            if (Validate(options) is { } refusal)
            {
                Wanted = Options;
                return refusal;
            }

            bool isUsed = Answers(options) || options.ToMaster;
            try
            {
                _state = isUsed ? Load(options, TlsFiles.Read(options, _settings)) : new State(options);
            }
            catch (TlsException e)
            {
                Wanted = Options;
                return $"Unable to update TLS configuration: {e.Message}";
            }

            TimeSpan interval = isUsed && options.ReloadSeconds > 0
                ? TimeSpan.FromSeconds(Math.Min(options.ReloadSeconds, TimeSpan.SecondsPerDay))
                : Timeout.InfiniteTimeSpan;
            _reload.Change(interval, interval);
            return null;
        }
    }

    /// <summary>Takes the files if they have changed and work.</summary>
    public void Reload()
    {
        lock (_lock)
        {
            try
            {
                if (_state.Files is { } before && TlsFiles.Read(Options, _settings) is var files && files != before)
                {
                    _state = Load(Options, files);
                    _logger.LogInformation("Reloaded the changed TLS files; new connections use them");
                }

                _told = null;
            }
            catch (TlsException e)
            {
                if (_told != e.Message)
                {
                    _told = e.Message;
                    _logger.LogWarning("Cannot reload the TLS files, keeping the previous ones: {Reason}", e.Message);
                }
            }
        }
    }

    public SslServerAuthenticationOptions ForClients()
    {
        State state = _state;
        return state.Credentials!.Answering(state.Options.ClientCertificates);
    }

    /// <summary>Probes and browsers have no certificates.</summary>
    public SslServerAuthenticationOptions ForHttp() => _state.Credentials!.Answering(Demand.No);

    /// <summary>Null while nodes talk in the clear.</summary>
    public PeerTls? ForPeers() => _state is { Options.BetweenNodes: not Demand.No and var demand, Credentials: { } credentials }
        ? new PeerTls
        {
            IsRequired = demand == Demand.Yes,
            Answering = () => credentials.Answering(Demand.Yes),
            Calling = credentials.Calling,
        }
        : null;

    /// <summary>Encrypts a connection to a master, if <c>tls-replication</c> says so.</summary>
    /// <exception cref="IOException">The handshake failed; the connection is closed.</exception>
    public Task<Stream> ToMasterAsync(Stream stream, string host, CancellationToken cancellation) =>
        CallAsync(stream, host, static options => options.ToMaster, cancellation);

    /// <summary>Encrypts a connection of MIGRATE, if <c>tls-cluster</c> says so as in Redis, or <c>tls-replication</c>.</summary>
    /// <exception cref="IOException">The handshake failed; the connection is closed.</exception>
    public Task<Stream> ToTargetAsync(Stream stream, string host, CancellationToken cancellation) =>
        CallAsync(stream, host, static options => options.ToMaster || options.BetweenNodes == Demand.Yes, cancellation);

    public void Dispose() => _reload.Dispose();

    private async Task<Stream> CallAsync(
        Stream stream, string host, Func<TlsOptions, bool> isWanted, CancellationToken cancellation)
    {
        State state = _state;
        if (!isWanted(state.Options))
        {
            return stream;
        }

        var encrypted = new SslStream(stream);
        try
        {
            await encrypted.AuthenticateAsClientAsync(state.Credentials!.Calling(host), cancellation);
            return encrypted;
        }
        catch (Exception e) when (e is AuthenticationException or IOException or OperationCanceledException)
        {
            await encrypted.DisposeAsync();
            cancellation.ThrowIfCancellationRequested();
            throw new IOException($"the TLS handshake failed: {e.GetBaseException().Message}", e);
        }
    }

    private bool Answers(TlsOptions options) =>
        ServesClients || _settings.Get(SettingTable.TlsForHttp) || options.BetweenNodes != Demand.No;

    private State Load(TlsOptions options, TlsFiles files)
    {
        var credentials = new TlsCredentials(options, files);
        if (credentials.Certificate is null && Answers(options))
        {
            throw new TlsException($"there is no certificate: set {SettingTable.TlsCertificate.Name} (tls-cert-file)");
        }

        bool checksNodes = options.BetweenNodes != Demand.No;
        if (!credentials.HasAuthorities && (checksNodes || (ServesClients && options.ClientCertificates != Demand.No)))
        {
            throw new TlsException(
                $"the certificates of {(checksNodes ? "nodes" : "clients")} cannot be checked: set " +
                $"{SettingTable.TlsAuthorities.Name} (tls-ca-cert-file)" +
                (checksNodes ? "" : $", or {SettingTable.TlsClientCertificates.Name} (tls-auth-clients) to no"));
        }

        CheckRoots(options, credentials);
        if (credentials.Certificate?.NotAfter.ToUniversalTime() < _time.GetUtcNow())
        {
            _logger.LogWarning("The certificate in {File} has expired", options.Server.Certificate);
        }

        return new State(options, files, credentials);
    }

    /// <summary>Refuses authorities that would turn every client or node away, and warns of those that may turn some away.</summary>
    private void CheckRoots(TlsOptions options, TlsCredentials credentials)
    {
        if (credentials.MissingIssuer is not { } issuer)
        {
            return;
        }

        string problem = "an intermediate authority is trusted only together with its self-signed root: " +
            $"add the certificate of {issuer} to {SettingTable.TlsAuthorities.Name} (tls-ca-cert-file)";
        if (!credentials.HasRoot && (options.BetweenNodes == Demand.Yes || (ServesClients && options.ClientCertificates == Demand.Yes)))
        {
            throw new TlsException(problem);
        }

        _logger.LogWarning("TLS: {Problem}", problem);
    }

    private sealed record State(TlsOptions Options, TlsFiles? Files = null, TlsCredentials? Credentials = null);
}
