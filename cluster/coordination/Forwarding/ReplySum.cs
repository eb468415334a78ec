using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// The answers of several nodes to one question, put together: an integer, a list of names, or names with a number
/// behind each. The first answer says which; an error stands for all, unless another node answers OK: then what was
/// asked for has been done there. Of names each is told once, and numbers are added.
/// </summary>
internal sealed class ReplySum
{
    private byte[] _first;
    private readonly List<byte[]> _names = [];
    private readonly HashSet<byte[]> _known = new(BytesComparer.Instance);
    private readonly List<long> _numbers = [];

    /// <summary>Begins with this node's own answer.</summary>
    public ReplySum(byte[] reply)
    {
        _first = reply;
        Add(reply);
    }

    /// <summary>Adds another node's.</summary>
    public void Add(ReadOnlySpan<byte> reply)
    {
        if (_first is [(byte)'-', ..] && reply is [(byte)'+', ..])
        {
            _first = reply.ToArray();
        }

        int number = 0;
        while (TryReadLine(ref reply, out byte kind, out long value))
        {
            if (kind == (byte)':')
            {
                if (number == _numbers.Count)
                {
                    _numbers.Add(0);
                }

                _numbers[number++] += value;
            }
            else if (kind == (byte)'$' && value >= 0 && value + 2 <= reply.Length)
            {
                byte[] name = reply[..(int)value].ToArray();
                reply = reply[((int)value + 2)..];
                if (_known.Add(name))
                {
                    _names.Add(name);
                }
            }
        }
    }

    /// <summary>The answer of all.</summary>
    /// <param name="protocolVersion">2 or 3.</param>
    public byte[] ToReply(int protocolVersion)
    {
        var writer = new RespWriter { ProtocolVersion = protocolVersion };
        switch (_first)
        {
            case [(byte)':', ..]:
                writer.Integer(_numbers[0]);
                break;
            case [(byte)'*', ..] when _numbers.Count == 0:
                writer.Array(_names.Count);
                _names.ForEach(name => writer.Bulk(name));
                break;
            case [(byte)'*', ..]:
                return WithNumbers();
            default:
                return _first;
        }

        return writer.Written.ToArray();
    }

    /// <summary>The names stand as they were asked for, even one that was asked for twice.</summary>
    private byte[] WithNumbers()
    {
        var writer = new RespWriter();
        ReadOnlySpan<byte> rest = _first;
        int number = 0;
        while (TryReadLine(ref rest, out byte kind, out long value))
        {
            switch (kind)
            {
                case (byte)'*':
                    writer.Array(value);
                    break;
                case (byte)'$':
                    writer.Bulk(rest[..(int)value]);
                    rest = rest[((int)value + 2)..];
                    break;
                default:
                    writer.Integer(_numbers[number++]);
                    break;
            }
        }

        return writer.Written.ToArray();
    }

    /// <summary>Reads what a line begins with, and its number.</summary>
    private static bool TryReadLine(ref ReadOnlySpan<byte> reply, out byte kind, out long value)
    {
        int end = reply.IndexOf("\r\n"u8);
        kind = end > 0 ? reply[0] : (byte)0;
        value = 0;
        if (end < 1 || !RedisNumber.TryParseInt64(reply[1..end], out value))
        {
            return false;
        }

        reply = reply[(end + 2)..];
        return true;
    }
}
