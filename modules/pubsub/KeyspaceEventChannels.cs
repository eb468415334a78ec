using System.Buffers.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.PubSub;

/// <summary>
/// Publishes keyspace notifications, on this node alone: what happened to a key on <c>__keyspace@0__:key</c>, to which
/// key something happened on <c>__keyevent@0__:event</c>; the number is that of the database.
/// </summary>
internal static class KeyspaceEventChannels
{
    private const int StackBytesMax = 256;
    private const int NumberBytesMax = 11;

    private static ReadOnlySpan<byte> Suffix => "__:"u8;

    /// <summary>Publishes one notification.</summary>
    /// <param name="messages">Brings it to who listens.</param>
    /// <param name="enabled">On which of the two channels.</param>
    /// <param name="eventName">What happened.</param>
    /// <param name="database">In which database.</param>
    /// <param name="key">To which key.</param>
    public static void Publish(
        MessageHub messages, KeyspaceEvents enabled, string eventName, int database, ReadOnlySpan<byte> key)
    {
        Span<byte> name = stackalloc byte[eventName.Length];
        System.Text.Encoding.ASCII.GetBytes(eventName, name);
        if ((enabled & KeyspaceEvents.Keyspace) != 0)
        {
            Publish(messages, "__keyspace@"u8, database, key, name);
        }

        if ((enabled & KeyspaceEvents.Keyevent) != 0)
        {
            Publish(messages, "__keyevent@"u8, database, name, key);
        }
    }

    /// <summary>Publishes which elements a notification was about. A channel is left out where a name holds its
    /// separator, since listeners could not take it apart.</summary>
    public static void PublishSubkeys(
        MessageHub messages, KeyspaceEvents enabled, string eventName, int database, ReadOnlySpan<byte> key,
        IReadOnlyList<byte[]> subkeys)
    {
        const byte Bar = (byte)'|';
        const byte LineFeed = (byte)'\n';
        ReadOnlySpan<byte> name = System.Text.Encoding.ASCII.GetBytes(eventName);
        ReadOnlySpan<byte> list = ListOf(subkeys);
        if ((enabled & KeyspaceEvents.Subkeyspace) != 0 && !name.Contains(Bar))
        {
            Publish(messages, "__subkeyspace@"u8, database, key, [.. name, Bar, .. list]);
        }

        if ((enabled & KeyspaceEvents.Subkeyevent) != 0)
        {
            Publish(messages, "__subkeyevent@"u8, database, name, [.. ListOf([key.ToArray()]), Bar, .. list]);
        }

        if ((enabled & KeyspaceEvents.SubkeyspaceItem) != 0 && !key.Contains(LineFeed))
        {
            foreach (byte[] subkey in subkeys)
            {
                Publish(messages, "__subkeyspaceitem@"u8, database, [.. key, LineFeed, .. subkey], name);
            }
        }

        if ((enabled & KeyspaceEvents.SubkeyspaceEvent) != 0 && !name.Contains(Bar))
        {
            Publish(messages, "__subkeyspaceevent@"u8, database, [.. name, Bar, .. key], list);
        }
    }

    /// <summary><c>length:name,length:name</c> and so on.</summary>
    private static ReadOnlySpan<byte> ListOf(IReadOnlyList<byte[]> names)
    {
        var list = new RecordWriter();
        Span<byte> digits = stackalloc byte[NumberBytesMax];
        foreach (byte[] name in names)
        {
            list.WriteBytes(list.Length > 0 ? ","u8 : default);
            list.WriteBytes(RedisNumber.Format(name.Length, digits));
            list.WriteByte((byte)':');
            list.WriteBytes(name);
        }

        return list.Written;
    }

    private static void Publish(
        MessageHub messages, ReadOnlySpan<byte> prefix, int database, ReadOnlySpan<byte> name,
        ReadOnlySpan<byte> message)
    {
        int most = prefix.Length + NumberBytesMax + Suffix.Length + name.Length;
        Span<byte> channel = most <= StackBytesMax ? stackalloc byte[most] : new byte[most];
        prefix.CopyTo(channel);
        Utf8Formatter.TryFormat(database, channel[prefix.Length..], out int digits);
        int at = prefix.Length + digits;
        Suffix.CopyTo(channel[at..]);
        at += Suffix.Length;
        name.CopyTo(channel[at..]);
        messages.Notify(channel[..(at + name.Length)], message);
    }
}
