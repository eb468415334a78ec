namespace Marekvs.Abstractions.Hosting;

/// <summary>A server that is available for as long as the client ports are, also while the data is being opened.</summary>
public interface INetworkService
{
    /// <summary>Starts listening, before the data is open.</summary>
    /// <exception cref="IOException">A port cannot be opened, which stops the node.</exception>
    Task StartAsync();

    /// <summary>Called after a successful start, when the client ports close.</summary>
    Task StopAsync();
}
