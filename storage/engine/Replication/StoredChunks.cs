using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>Makes the chunk of a small key of its rows.</summary>
internal static class StoredChunks
{
    /// <exception cref="RecordFormatException">A row is damaged.</exception>
    public static void Write(RecordWriter chunk, in PassedKey key, KeyTypeCatalog types)
    {
        if (key.Value is null)
        {
            WriteBundle(chunk, key, types);
            return;
        }

        KeyChunk.WriteHead(chunk, key.Name, from: [], to: null, records: 1);
        KeyChunk.WriteRecord(chunk, [types.Single!.Kind.Tag], key.Value);
    }

    private static void WriteBundle(RecordWriter chunk, in PassedKey key, KeyTypeCatalog types)
    {
        ReadOnlySpan<byte> bundle = key.Bundle;
        ReadOnlySpan<byte> register = key.Register;
        int records = ElementBundle.Check(bundle) + (register.IsEmpty ? 0 : 1);
        for (int at = PackedElements.First; at < bundle.Length; at = PackedElements.Next(bundle, at))
        {
            records -= types.IsDerived(PackedElements.SuffixAt(bundle, at)[0]) ? 1 : 0;
        }

        KeyChunk.WriteHead(chunk, key.Name, from: [], to: null, records);
        for (int at = PackedElements.First; at < bundle.Length; at = PackedElements.Next(bundle, at))
        {
            ReadOnlySpan<byte> suffix = PackedElements.SuffixAt(bundle, at);
            if (suffix[0] > StorageKeys.RegisterTag)
            {
                WriteRegister(chunk, ref register);
            }

            if (!types.IsDerived(suffix[0]))
            {
                int token = KeyChunk.BeginRecord(chunk, suffix);
                PackedElements.WriteRecord(bundle, at, chunk);
                KeyChunk.EndRecord(chunk, token);
            }
        }

        WriteRegister(chunk, ref register);
    }

    /// <summary>Writes a register, if there is one, and leaves none.</summary>
    private static void WriteRegister(RecordWriter chunk, ref ReadOnlySpan<byte> register)
    {
        if (!register.IsEmpty)
        {
            KeyChunk.WriteRecord(chunk, [StorageKeys.RegisterTag], register);
            register = default;
        }
    }
}
