using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Lists;

/// <summary>One push of values, one after another, without a look at the list.</summary>
/// <param name="end">Where they go.</param>
/// <param name="anchor">See <see cref="ListRecord.AnchorIn"/>; null for a plain push.</param>
internal struct ListPush(ListEnd end, Dot? anchor = null)
{
    private const int ValueBytesOnStack = 512;

    private int _index;

    /// <summary>Pushes the next value.</summary>
    internal void Add(Key key, ReadOnlySpan<byte> value)
    {
        if (_index > ushort.MaxValue)
        {
            key.RenewDot();
            _index = 0;
        }

        Span<byte> position = stackalloc byte[ListPosition.RootBytes];
        ListPosition.WritePushed(position, end, key.Dot, (ushort)_index++);
        Put(key, position, value, anchor);
    }

    /// <summary>Adds a value at the right end of a new list, at the position that a push would give it.</summary>
    internal static void Append(KeyspaceCall call, ResultBuilder result, long index, ReadOnlySpan<byte> value)
    {
        if (index > 0 && (ushort)index == 0)
        {
            call.RenewDot();
        }

        Span<byte> position = stackalloc byte[ListPosition.RootBytes];
        ListPosition.WritePushed(position, ListEnd.Right, call.Dot, (ushort)index);
        int length = value.Length + 1;
        Span<byte> payload = length <= ValueBytesOnStack ? stackalloc byte[length] : new byte[length];
        ListValue.WritePushed(payload, value);
        result.Put(ListRecord.Kind, position, payload);
    }

    /// <summary>Puts a new element at a position made of the call's dot.</summary>
    internal static void Put(Key key, ReadOnlySpan<byte> position, ReadOnlySpan<byte> value, Dot? anchor)
    {
        if (anchor is not null)
        {
            key.Put(ListRecord.Kind, position, ListValue.WithAnchor(anchor.Value, value), new PutOptions(isNew: true));
            return;
        }

        int length = value.Length + 1;
        Span<byte> payload = length <= ValueBytesOnStack ? stackalloc byte[length] : new byte[length];
        ListValue.WritePushed(payload, value);
        key.Put(ListRecord.Kind, position, payload, new PutOptions(isNew: true));
    }
}
