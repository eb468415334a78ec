using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Storage.Engine;

/// <summary>Runs handlers.</summary>
internal static class HandlerCall
{
    /// <summary>Runs a command's handler and hands its answer on. The compiler must assume that an answer can point at the
    /// call itself, which is gone by then; it only ever points at arguments, at the keyspace or at constants.</summary>
    public static Reply Run(this CommandSpec command, scoped in CommandCall call) =>
        command.Handler(in Unsafe.AsRef(in call));
}
