namespace Marekvs.Lua;

/// <summary>A function that scripts can call.</summary>
/// <param name="call">Its arguments, and where results go.</param>
/// <returns>How many results, as the methods of <see cref="HostCall"/> give it.</returns>
public delegate int HostFunction(HostCall call);
