using Marekvs.Lua;

namespace Marekvs.Modules.Scripting;

/// <summary>A library as one interpreter has it: its functions, and through them what they keep in its local variables.
/// </summary>
internal sealed class LoadedLibrary
{
    private volatile bool _isSpoiled;

    public LoadedLibrary(Dictionary<string, LuaValue> callbacks) =>
        (Callbacks, Spoil) = (callbacks, () => _isSpoiled = true);

    /// <summary>What its functions do, by name.</summary>
    public Dictionary<string, LuaValue> Callbacks { get; }

    /// <summary>Tells that a run of one of them was taken back. The variables may speak of writes that never happened.
    /// </summary>
    public Action Spoil { get; }

    /// <summary>Whether it has to be loaded anew.</summary>
    public bool IsSpoiled => _isSpoiled;
}
