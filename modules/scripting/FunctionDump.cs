using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;

namespace Marekvs.Modules.Scripting;

/// <summary>
/// What FUNCTION DUMP answers and FUNCTION RESTORE takes, as in Redis: each library as a type and its text, then
/// version and checksum as <see cref="RdbPayload"/> draws them.
/// </summary>
internal static class FunctionDump
{
    private const byte LibraryType = 245;

    /// <summary>Writes libraries.</summary>
    public static byte[] Write(IEnumerable<FunctionLibrary> libraries)
    {
        var writer = new RdbWriter();
        foreach (FunctionLibrary library in libraries)
        {
            writer.BeginValue(LibraryType);
            writer.WriteString(library.Code);
        }

        return RdbPayload.Seal(writer);
    }

    /// <summary>The command that gives libraries to a replica. It may follow a snapshot that has them already.</summary>
    /// <param name="libraries">The libraries.</param>
    /// <param name="areAll">Whether the replica is to drop all others.</param>
    public static ReplicaCommands ToCommand(IEnumerable<FunctionLibrary> libraries, bool areAll) =>
        new ReplicaCommands().Begin("FUNCTION").Add("RESTORE"u8).Add(Write(libraries)).Add(areAll ? "FLUSH"u8 : "REPLACE"u8);

    /// <summary>Reads the texts of libraries.</summary>
    /// <exception cref="ScriptException">The bytes are no such dump.</exception>
    public static List<byte[]> Read(ReadOnlySpan<byte> payload)
    {
        if (!RdbPayload.TryOpen(payload, out ReadOnlySpan<byte> value))
        {
            throw new ScriptException("DUMP payload version or checksum are wrong");
        }

        var texts = new List<byte[]>();
        var reader = new RdbReader(value);
        try
        {
            while (reader.Remaining > 0)
            {
                texts.Add(reader.ReadByte() == LibraryType
                    ? reader.ReadString().ToArray()
                    : throw new ScriptException("given type is not a function"));
            }
        }
        catch (RecordFormatException)
        {
            throw new ScriptException("failed loading the given functions payload");
        }

        return texts;
    }
}
