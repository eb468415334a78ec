using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>What the <see cref="StagedKey"/>s of a transaction share. A returned span is valid until the same method is called again.</summary>
/// <param name="call">Owns the scratch files.</param>
/// <param name="types">The key types.</param>
internal sealed class StagingArea(KeyspaceCall call, KeyTypeCatalog types)
{
    private readonly RecordWriter _suffix = new();
    private readonly RecordWriter _entry = new();
    private readonly RecordWriter _row = new();
    private long _lastElement;

    public ScratchNodes Nodes { get; } = new(call.WorkingBytes, call.CreateScratchFile);

    public bool IsSingle(RecordKind kind) => kind == types.Single?.Kind;

    /// <summary>The type of a key that is given a record of some kind.</summary>
    public KeyType TypeOf(RecordKind kind) => NotStageableException.Check(types.TypeOf(kind.Tag)!, call.IsAlone);

    public Stream CreateFile() => call.CreateScratchFile();

    /// <summary>See <see cref="StagedRecord.Created"/>.</summary>
    public long NextElement() => ++_lastElement;

    public ReadOnlySpan<byte> SuffixOf(RecordKind kind, ReadOnlySpan<byte> element)
    {
        ElementSuffix.Write(_suffix, kind, element);
        return _suffix.Written;
    }

    public ReadOnlySpan<byte> IndexEntryOf(RecordIndex index, scoped ReadOnlySpan<byte> element, scoped in ElementValue value)
    {
        _entry.Clear();
        index.WriteEntry(element, value, _entry);
        return _entry.Written;
    }

    public ReadOnlySpan<byte> Encode(StagedRow row)
    {
        row.Encode(_row);
        return _row.Written;
    }
}
