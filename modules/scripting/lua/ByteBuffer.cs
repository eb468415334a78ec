namespace Marekvs.Lua;

/// <summary>Bytes that grow.</summary>
internal sealed class ByteBuffer
{
    private byte[] _bytes = new byte[64];

    public int Length { get; private set; }

    public void Add(ReadOnlySpan<byte> text)
    {
        text.CopyTo(Take(text.Length));
    }

    public void Add(byte value) => Take(1)[0] = value;

    /// <summary>Adds a number as <c>tostring</c> writes it.</summary>
    public void Add(double number)
    {
        Span<byte> text = stackalloc byte[NumberText.ShortBytesMax];
        Add(text[..NumberText.Write(number, text)]);
    }

    public void Repeat(byte value, int count)
    {
        if (count > 0)
        {
            Take(count).Fill(value);
        }
    }

    /// <summary>Makes room at the end, to be written to.</summary>
    public Span<byte> Take(int count)
    {
        if (Length > _bytes.Length - count)
        {
            long wanted = Math.Max(_bytes.Length * 2L, (long)Length + count);
            if ((long)Length + count > LuaLimits.TextBytesMax)
            {
                throw new LuaException("string length overflow");
            }

            Array.Resize(ref _bytes, (int)Math.Min(wanted, LuaLimits.TextBytesMax));
        }

        Length += count;
        return _bytes.AsSpan(Length - count, count);
    }

    public byte[] ToArray() => _bytes.AsSpan(0, Length).ToArray();
}
