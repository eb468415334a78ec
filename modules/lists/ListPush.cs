using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Lists;

/// <summary>One push of values, one after another, without a look at the list.</summary>
/// <param name="end">Where they go.</param>
/// <param name="anchor">See <see cref="ListRecord.AnchorIn"/>; null for a plain push.</param>
internal struct ListPush(ListEnd end, Dot? anchor = null)
{
    private const int PayloadBytesInline = 128;
    private const int PayloadBytesOnStack = 512;

    private int _index;
    private PositionBytes _position;
    private PayloadBytes _payload;

    /// <summary>Pushes the next value.</summary>
    internal void Add(Key key, ReadOnlySpan<byte> value)
    {
        if (_index > ushort.MaxValue)
        {
            key.RenewDot();
            _index = 0;
        }

        ListPosition.WritePushed(_position, end, key.Dot, (ushort)_index++);
        Put(key, _position, value);
    }

    /// <summary>Puts a new element at a position made of the call's dot.</summary>
    internal void Put(Key key, scoped ReadOnlySpan<byte> position, ReadOnlySpan<byte> value)
    {
        if (anchor is null && value.Length < PayloadBytesInline)
        {
            key.Put(ListRecord.Kind, position, PayloadOf(value, _payload), new PutOptions(isNew: true));
        }
        else
        {
            PutAny(key, position, value);
        }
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
        result.Put(ListRecord.Kind, position, PayloadOf(value, stackalloc byte[PayloadBytesOnStack]));
    }

    private static Span<byte> PayloadOf(ReadOnlySpan<byte> value, Span<byte> room)
    {
        Span<byte> payload = value.Length < room.Length ? room[..(value.Length + 1)] : new byte[value.Length + 1];
        ListValue.WritePushed(payload, value);
        return payload;
    }

    private readonly void PutAny(Key key, scoped ReadOnlySpan<byte> position, ReadOnlySpan<byte> value) => key.Put(
        ListRecord.Kind,
        position,
        anchor is { } root ? ListValue.WithAnchor(root, value) : PayloadOf(value, stackalloc byte[PayloadBytesOnStack]),
        new PutOptions(isNew: true));

    [InlineArray(ListPosition.RootBytes)]
    private struct PositionBytes
    {
        private byte _first;
    }

    [InlineArray(PayloadBytesInline)]
    private struct PayloadBytes
    {
        private byte _first;
    }
}
