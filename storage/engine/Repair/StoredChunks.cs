using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Makes the chunk of a small key from its head row.</summary>
internal static class StoredChunks
{
    /// <returns>False when the key has to be looked up.</returns>
    /// <exception cref="RecordFormatException">A row is damaged.</exception>
    public static bool TryWrite(RecordWriter chunk, in PassedKey key, KeyTypeCatalog types)
    {
        switch (key.Form)
        {
            case PassedRows.Bundle:
                WriteBundle(chunk, key, types);
                return true;
            case PassedRows.Value:
                KeyChunk.WriteHead(chunk, key.Name, from: [], to: null, 1);
                KeyChunk.WriteRecord(chunk, [types.Single!.Kind.Tag], key.First);
                return true;
            default:
                return false;
        }
    }

    private static void WriteBundle(RecordWriter chunk, in PassedKey key, KeyTypeCatalog types)
    {
        ElementTree elements = ElementBundle.Expand(types, key.First);
        ReadOnlySpan<byte> register = key.Register;
        int records = elements.Count + (register.IsEmpty ? 0 : 1);
        for (ElementTree.Position at = elements.First(); at.IsValid; at = at.Next())
        {
            records -= types.IsDerived(at.Tag) ? 1 : 0;
        }

        KeyChunk.WriteHead(chunk, key.Name, from: [], to: null, records);
        for (ElementTree.Position at = elements.First(); at.IsValid; at = at.Next())
        {
            ReadOnlySpan<byte> suffix = at.SuffixBytes;
            if (suffix[0] > StorageKeys.RegisterTag)
            {
                WriteRegister(chunk, ref register);
            }

            if (!types.IsDerived(suffix[0]))
            {
                int token = KeyChunk.BeginRecord(chunk, suffix);
                PackedElements.WriteRecord(at.Block, at.Place, chunk);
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
