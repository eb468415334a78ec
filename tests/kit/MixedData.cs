namespace Marekvs.Testing;

/// <summary>Writes and verifies data of all core types, in numbered units of just over 1 MiB. Most bytes are in large values.</summary>
/// <param name="client">The connection.</param>
/// <param name="randomPercent">The part of each value that does not compress.</param>
public sealed class MixedData(RespClient client, int randomPercent = 10)
{
    private const int LargeBytes = 100_000;
    private const int ElementBytes = 10_000;
    private const int SmallBytes = 300;
    private const int LargePerUnit = 7;
    private const int ElementsPerUnit = 12;
    private const int SmallPerUnit = 24;

    private readonly byte[] _noise = new Random(1).GetItems<byte>([.. Enumerable.Range(0, 256).Select(i => (byte)i)], 2 * LargeBytes);
    private readonly byte[] _value = new byte[LargeBytes];
    private readonly CommandBuffer _commands = new();

    /// <summary>Writes the next unit; they must come in order.</summary>
    public void Write(int unit)
    {
        int count = 0;
        _commands.Clear();
        for (int i = unit * LargePerUnit; i < (unit + 1) * LargePerUnit; i++, count++)
        {
            _commands.AddWithBytes(["SET", $"large:{i}"], Value(i, LargeBytes));
        }

        for (int i = unit * ElementsPerUnit; i < (unit + 1) * ElementsPerUnit; i++, count += 3)
        {
            ReadOnlySpan<byte> value = Value(i, ElementBytes);
            _commands.AddWithBytes(["HSET", $"hash:{unit}", $"{i}"], value).AddWithBytes(["RPUSH", "list"], value)
                .AddWithBytes(["XADD", "stream", $"{i}-1", "field"], value);
        }

        for (int i = unit * SmallPerUnit; i < (unit + 1) * SmallPerUnit; i++, count += 3)
        {
            _commands.AddWithBytes(["SET", $"small:{i}"], Value(i, SmallBytes)).Add("SADD", $"set:{unit}", $"{i}").Add("ZADD", "zset", $"{i}", $"m{i}");
        }

        client.Send(_commands.Written);
        for (int i = 0; i < count; i++)
        {
            RespReply reply = client.Read();
            Assert.IsFalse(reply.IsError, $"command {i} of unit {unit}: {reply}");
        }
    }

    /// <summary>Reads a sample of each type.</summary>
    public void Verify(int unit)
    {
        (int large, int element, int small) = (unit * LargePerUnit, unit * ElementsPerUnit, unit * SmallPerUnit);
        Expect(large, LargeBytes, client.Call("GET", $"large:{large}"));
        Expect(small, SmallBytes, client.Call("GET", $"small:{small}"));
        Expect(element, ElementBytes, client.Call("HGET", $"hash:{unit}", $"{element}"));
        Expect(element, ElementBytes, client.Call("LINDEX", "list", $"{element}"));
        RespReply range = client.Call("XRANGE", "stream", $"{element}-1", $"{element}-1");
        Expect(element, ElementBytes, range.IsError ? range : range.Items[0].Items[1].Items[1]);
        Assert.AreEqual(SmallPerUnit, client.Call("SCARD", $"set:{unit}").Integer);
        Assert.AreEqual($"{small}", client.Call("ZSCORE", "zset", $"m{small}").Text);
    }

    private void Expect(int number, int length, RespReply reply) =>
        Assert.IsTrue(Value(number, length).SequenceEqual(reply.Bytes), reply.IsError ? reply.Text : $"value {number} of {length} bytes differs");

    private ReadOnlySpan<byte> Value(int number, int length)
    {
        Span<byte> value = _value.AsSpan(0, length);
        value.Fill((byte)number);
        _noise.AsSpan((int)(number * 7919L % LargeBytes), length / 100 * randomPercent).CopyTo(value);
        return value;
    }
}
