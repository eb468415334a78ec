using System.Text.Json;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>
/// What the node that has the link keeps in a file of its own, as JSON. Positions are there only from an orderly stop to
/// the next start: after a crash nobody knows which command was the last, and none may be applied twice. Backups lack the
/// file, so a node that is restored from one does not replace its data by itself.
/// </summary>
/// <param name="Order">What it carries out.</param>
/// <param name="Positions">See <see cref="FollowRound.Positions"/>.</param>
/// <param name="LeftOut">What the data lacks of the masters'.</param>
/// <param name="ModuleAux">See <see cref="LinkMonitor.ModuleAux"/>.</param>
internal sealed record FollowState(FollowOrder Order, Dictionary<string, StreamPosition> Positions, long LeftOut, long ModuleAux = 0)
{
    /// <summary>Reads the file, and leaves it without positions.</summary>
    /// <returns>Null when there is none that can be read.</returns>
    public static FollowState? Take(string directory)
    {
        string path = Path.Combine(directory, DataLayout.Following);
        FollowState? state = File.Exists(path) ? FollowOrders.Decode(File.ReadAllBytes(path), FollowJson.Default.FollowState) : null;
        if (state is { Positions.Count: > 0 })
        {
            (state with { Positions = [] }).Save(directory);
        }

        return state;
    }

    public void Save(string directory) => FileReplacement.Write(
        Path.Combine(directory, DataLayout.Following), JsonSerializer.SerializeToUtf8Bytes(this, FollowJson.Default.FollowState),
        UnixFileMode.UserRead | UnixFileMode.UserWrite);
}
