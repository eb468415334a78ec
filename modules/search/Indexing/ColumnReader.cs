using Marekvs.Abstractions;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>Reads one field of many documents. While they follow each other closely it scans, which costs less than a lookup for each.</summary>
internal sealed class ColumnReader(IndexReader reader, FieldDefinition field)
{
    private const ulong NearDistance = 8UL * Limits.Partitions;
    private const int NearReadsBeforeScan = 16;

    private IEnumerator<(ulong Document, byte[] Row)>? _scan;
    private ulong _previous;
    private int _nearReads;
    private bool _hasRow;

    public Value[]? Values(ulong document) => StoredDocument.ReadColumn(Row(document));

    /// <summary>The value by which the document is sorted and grouped.</summary>
    public Value First(ulong document) => Values(document) is [var first, ..] ? reader.Index.Definition.Normalize(field, first) : Value.Null;

    public byte[]? Row(ulong document)
    {
        // One wide gap does not end a scan.
        bool isNear = document > _previous && document - _previous <= (_scan is null ? NearDistance : 8 * NearDistance);
        (_nearReads, _previous) = (isNear ? _nearReads + 1 : 0, document);
        if (_nearReads < NearReadsBeforeScan)
        {
            _scan = null;
            return reader.ColumnRow(field, document);
        }

        if (_scan is null)
        {
            _scan = reader.ColumnRows(field, document).GetEnumerator();
            _hasRow = _scan.MoveNext();
        }

        while (_hasRow && _scan.Current.Document < document)
        {
            _hasRow = _scan.MoveNext();
        }

        return _hasRow && _scan.Current.Document == document ? _scan.Current.Row : null;
    }
}
