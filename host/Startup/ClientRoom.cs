using System.Globalization;
using Marekvs.Abstractions.Storage;
using Marekvs.Host.Settings;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>
/// How many connections the process has descriptors for. Some are always left over: the runtime ends a process that
/// cannot open what it needs itself, and a store that cannot open its files fails.
/// </summary>
internal sealed class ClientRoom
{
    // What the runtime and the system's figures need for a moment.
    private const int Spare = 32;

    // Connections of HTTP, clients that are turned away, assemblies yet to be loaded.
    private const int NoClients = 128;

    private readonly Lock _lock = new();
    private long _left;

    /// <summary>Lowers the bound of clients to what fits beside all that the node has open now.</summary>
    /// <param name="live">The live settings.</param>
    /// <param name="logger">Is told when it is lowered.</param>
    /// <exception cref="IOException">Not a single one fits.</exception>
    public static void Fit(LiveSettings live, ILogger logger)
    {
        long max = OpenFiles.Max;
        int open = OpenFiles.Count;
        long room = RoomIn(max, open) - NoClients - OpenFiles.ExtraShareOfStore(max);
        if (room < 1)
        {
            throw new IOException(string.Create(
                CultureInfo.InvariantCulture,
                $"the system lets this process open {max} files, {open} are open already, and clients and data need "
                + $"more: raise the limit (ulimit -n) to 1024 at least"));
        }

        int fit = (int)Math.Min(room, int.MaxValue);
        live.ClientsThatFit = fit;
        if (live.MaxClients > fit)
        {
            logger.LogWarning(
                "limits.clients has been reduced from {Wanted} to {Fit}: the system lets this process open {Limit} "
                + "files. Raise that limit (ulimit -n) to serve more", live.MaxClients, fit, max);
            live.MaxClients = fit;
        }
    }

    /// <summary>How many connections fit.</summary>
    /// <param name="max">What the process may open.</param>
    /// <param name="open">What it has open.</param>
    public static long RoomIn(long max, int open) => max - open - OpenFiles.ShareOfStore(max) - Spare;

    /// <summary>Takes the room of one more connection.</summary>
    /// <returns>False when there is none for now.</returns>
    public bool TryTake()
    {
        lock (_lock)
        {
            if (_left == 0)
            {
                // Counting takes time; so much is surely left whatever else is opened until the next count.
                _left = Math.Max(0, (RoomIn(OpenFiles.Max, OpenFiles.Count) + 1) / 2);
            }

            if (_left == 0)
            {
                return false;
            }

            _left--;
            return true;
        }
    }
}
