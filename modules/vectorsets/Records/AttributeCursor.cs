using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.VectorSets.Records;

/// <summary>Finds the attributes of elements that are visited in order, with one scan instead of a lookup for each.</summary>
internal sealed class AttributeCursor
{
    private readonly ElementCursor _cursor;
    private bool _hasCurrent;

    public AttributeCursor(Key key)
    {
        _cursor = key.Scan(VectorRecords.Attributes);
        _hasCurrent = _cursor.MoveNext();
    }

    public bool TryAdvanceTo(ReadOnlySpan<byte> name, out ReadOnlySpan<byte> json)
    {
        while (_hasCurrent && _cursor.Element.SequenceCompareTo(name) < 0)
        {
            _hasCurrent = _cursor.MoveNext();
        }

        bool exists = _hasCurrent && _cursor.Element.SequenceEqual(name);
        json = exists ? _cursor.Value.Payload : default;
        return exists;
    }
}
