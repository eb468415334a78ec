using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Services;

/// <summary>Lines of INFO: <c>name:value</c>.</summary>
public sealed class InfoText
{
    private readonly RecordWriter _text = new(capacity: 8192);

    /// <summary>The text so far, as UTF-8.</summary>
    internal ReadOnlySpan<byte> Written => _text.Written;

    /// <summary>Starts a section.</summary>
    public void Section(string name)
    {
        _text.WriteBytes(_text.Length > 0 ? "\r\n# "u8 : "# "u8);
        Append(name);
        _text.WriteBytes("\r\n"u8);
    }

    /// <summary>Adds a field.</summary>
    public void Add(string name, string value)
    {
        Append(name);
        _text.WriteByte((byte)':');
        Append(value);
        _text.WriteBytes("\r\n"u8);
    }

    /// <summary>Adds a whole number.</summary>
    public void Add(string name, long value)
    {
        Append(name);
        _text.WriteByte((byte)':');
        _text.WriteBytes(RedisNumber.Format(value, stackalloc byte[RedisNumber.FormattedBytesMax]));
        _text.WriteBytes("\r\n"u8);
    }

    /// <summary>Adds 1 or 0.</summary>
    public void Add(string name, bool value) => Add(name, value ? 1 : 0);

    /// <summary>A number with a fixed number of decimals.</summary>
    public void Add(string name, double value, int decimals) =>
        Add(name, value.ToString("F" + decimals.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture));

    /// <summary>A size, twice: exact and for people.</summary>
    public void AddBytes(string name, long bytes)
    {
        Add(name, bytes);
        Add(name + "_human", Human(bytes));
    }

    /// <summary>The text so far.</summary>
    public override string ToString() => Encoding.UTF8.GetString(Written);

    private static string Human(long bytes)
    {
        if (bytes < 1024)
        {
            return $"{bytes}B";
        }

        double size = bytes;
        int unit = -1;
        while (size >= 1024 && unit < 4)
        {
            size /= 1024;
            unit++;
        }

        return size.ToString("F2", CultureInfo.InvariantCulture) + "KMGTP"[unit];
    }

    private void Append(ReadOnlySpan<char> text)
    {
        int start = _text.Length;
        _text.Truncate(start + Encoding.UTF8.GetBytes(text, _text.Reserve(Encoding.UTF8.GetMaxByteCount(text.Length))));
    }
}
