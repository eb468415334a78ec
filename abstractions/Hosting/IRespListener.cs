using System.Net;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;

namespace Marekvs.Abstractions.Hosting;

/// <summary>A RESP port with its own commands, clients, password and pub/sub channels, and without access to the data. It is bound to
/// the addresses of the client ports, and answers also while the node loads, is paused or drains.</summary>
public interface IRespListener
{
    /// <summary>Null to open no port.</summary>
    RespListenerOptions? Options { get; }

    /// <summary>Creates the port's commands, after all modules have registered.</summary>
    IEnumerable<CommandSpec> CreateCommands(IRespPort port);

    /// <summary>Reports the first address that was bound.</summary>
    void OnListening(IPEndPoint address);
}

/// <summary>The configuration of an <see cref="IRespListener"/>.</summary>
/// <param name="Mode">The mode that <c>HELLO</c> reports.</param>
/// <param name="Port">0 picks a free port.</param>
/// <param name="IsEncrypted">Whether it uses TLS, with the node's certificate.</param>
/// <param name="Password">Empty for none.</param>
/// <param name="ArgumentBytesMax">The maximum size of an argument.</param>
/// <param name="BufferBytesMax">The maximum size of a client's input buffer, and of its output buffer.</param>
public sealed record RespListenerOptions(string Mode, int Port, bool IsEncrypted, string Password, long ArgumentBytesMax, long BufferBytesMax);

/// <summary>The state of an <see cref="IRespListener"/>'s port.</summary>
public interface IRespPort
{
    /// <summary>Its pub/sub channels.</summary>
    MessageHub Messages { get; }

    /// <summary>The number of its clients.</summary>
    int ClientCount { get; }
}
