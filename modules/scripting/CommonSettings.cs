using Marekvs.Abstractions.Records;
using Marekvs.Lua.Libraries;

namespace Marekvs.Modules.Scripting;

/// <summary>What scripts have set for later ones, in whichever interpreter those run. A script works on the settings that
/// it found when it began, so those that run beside each other do not disturb each other.</summary>
/// <remarks>They go with the scripts or functions that share them, so a transaction that runs again finds both as they were.</remarks>
internal sealed class CommonSettings
{
    private readonly Lock _lock = new();
    private volatile JsonSettings _json = JsonSettings.Default;

    public JsonSettings Json => _json;

    /// <summary>Takes over what a script has changed. Not after the commit: the next script of a transaction has to find it.
    /// </summary>
    /// <param name="found">What it found.</param>
    /// <param name="left">What it left.</param>
    /// <param name="keyspace">Its call.</param>
    public void Adopt(JsonSettings found, JsonSettings left, KeyspaceCall keyspace)
    {
        Follow(found, left);
        keyspace.OnTakeBack(() => Follow(left, found));
    }

    private void Follow(JsonSettings before, JsonSettings after)
    {
        lock (_lock)
        {
            _json = _json.Follow(before, after);
        }
    }
}
