using System.Text;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Arrays;

/// <summary>
/// An array is one record for each element, and one for its cursor. Both are dotted cells.
/// <code>
/// tag 'a', index u64      element: the value as it was written
/// tag 'A', no name        cursor: the index that ARINSERT writes next, u64; no record for 0
/// </code>
/// Numbers are big-endian, so that byte order is the order of indexes.
/// </summary>
internal static class ArrayRecords
{
    internal static readonly RecordKind Element = new((byte)'a', "array element")
    {
        Conflicts = new ElementConflicts(),
        IsRanked = true,
        Test = static (name, _) => name.Length == ArrayIndex.Bytes && ArrayIndex.Decode(name) <= ArrayIndex.Max,
    };

    internal static readonly RecordKind Cursor = new((byte)'A', "array cursor")
    {
        Test = static (name, payload) => name.IsEmpty && payload.Length == ArrayIndex.Bytes,
    };

    internal static readonly KeyType Type = new(
        "array", order: 7, isSingle: false, static _ => "sliced-array", Element, Cursor)
    {
        Events = KeyspaceEvents.Array,
        Propagate = ArrayPropagation.Write,
        Rdb = new RdbForm(ArrayDump.Write, ArrayDump.Read, RdbValueType.Array),
    };

    private sealed class ElementConflicts : ConflictForm
    {
        public override byte[]? ElementOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload) => Encoding.ASCII.GetBytes($"{ArrayIndex.Decode(name)}");
    }
}
