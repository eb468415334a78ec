using System.Net.Sockets;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A node whose store has met a full disk restarts within its process when there is room, which ends its connections.</summary>
internal static class Reconnecting
{
    /// <summary>Asks on a new connection each time until the answer is yes, and then runs a check on that connection.</summary>
    public static Task HoldsAsync(string what, TimeSpan within, NodeProcess node, Func<RespClient, bool> holds, Action<RespClient>? check = null) =>
        Eventually.HoldsAsync(what, within, () =>
        {
            try
            {
                using RespClient client = node.Connect();
                if (!holds(client))
                {
                    return false;
                }

                check?.Invoke(client);
                return true;
            }
            catch (Exception e) when (e is IOException or SocketException)
            {
                return false;
            }
        });
}
