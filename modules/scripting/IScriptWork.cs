using Marekvs.Lua;

namespace Marekvs.Modules.Scripting;

/// <summary>What a call runs in an interpreter: a script or a function. <see cref="ScriptRunner"/> does the rest.
/// </summary>
internal interface IScriptWork
{
    /// <summary>What errors call it.</summary>
    byte[] Name { get; }

    /// <summary>The library that it is a function of; null for a script.</summary>
    LoadedLibrary? Library { get; }

    /// <summary>What it finds set by earlier runs, and sets for later ones.</summary>
    CommonSettings Settings { get; }

    /// <summary>Runs it.</summary>
    /// <param name="interpreter">The interpreter, which this call alone has.</param>
    /// <returns>What it returns.</returns>
    LuaValue Run(Interpreter interpreter);
}
