using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Simulation.Tests;

/// <summary>Makes every simulated node look for conflicts, as a real one does, and checks what it reports.</summary>
internal sealed class ConflictCheck : IConflictObserver
{
    public void OnConflict(Conflict conflict)
    {
        Assert.AreNotEqual(default, conflict.Loser, "a conflict names its losing write");
        Assert.AreNotEqual(conflict.Winner, conflict.Loser, "a write does not conflict with itself");
        if (conflict.Value is { } value)
        {
            Assert.HasCount(Math.Min(conflict.Length, Limits.ConflictValueBytesMax), value);
        }
    }

    public void OnWithdrawn(ulong id)
    {
        // It keeps no entries.
    }
}
