using System.IO.Pipelines;
using System.Net;

namespace Marekvs.Abstractions.Services;

/// <summary>Serves RESP over a module's own transport, with the same authentication, ACLs and limits as over TCP.</summary>
public interface IClientGateway
{
    /// <summary>Serves one client until it disconnects.</summary>
    Task ServeAsync(IClientTransport transport);
}

/// <summary>A client's connection: commands arrive on the input, and replies leave on the output.</summary>
public interface IClientTransport : IDuplexPipe
{
    /// <summary>The address that the client connected to.</summary>
    IPEndPoint LocalEndPoint { get; }

    /// <summary>The client's address.</summary>
    IPEndPoint RemoteEndPoint { get; }

    /// <summary>Cancelled when the connection should close after the commands in progress.</summary>
    CancellationToken CloseRequested { get; }

    /// <summary>Closes the connection at once.</summary>
    void Abort();
}
