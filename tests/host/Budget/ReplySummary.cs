using System.Globalization;
using System.Text;

namespace Marekvs.Host.Tests.Budget;

/// <summary>Reads RESP2 values of any size in constant memory, and keeps their first words. An array is <c>[length]</c>, an error starts with <c>!</c>, and a long
/// string is cut at its padding.</summary>
internal sealed class ReplySummary(Stream stream)
{
    private const int CharactersKept = 400;

    private readonly byte[] _buffer = new byte[4096];
    private readonly StringBuilder _words = new();

    /// <summary>The size of the last value.</summary>
    public long Bytes { get; private set; }

    public string Read()
    {
        Bytes = 0;
        _words.Clear();
        ReadValue();
        return _words.ToString().TrimEnd();
    }

    private void ReadValue()
    {
        string line = ReadLine();
        int length = line[0] is '*' or '$' ? int.Parse(line.AsSpan(1), CultureInfo.InvariantCulture) : 0;
        if (length < 0)
        {
            Keep("nil");
        }
        else if (line[0] == '*')
        {
            Keep($"[{length}]");
            for (int i = 0; i < length; i++)
            {
                ReadValue();
            }
        }
        else if (line[0] == '$')
        {
            ReadString(length);
        }
        else if (line.StartsWith("+FULLRESYNC", StringComparison.Ordinal))
        {
            ReadValue();
        }
        else
        {
            Keep(line[0] == '-' ? $"!{line[1..]}" : line[1..]);
        }
    }

    private void ReadString(int length)
    {
        int head = Math.Min(length, 48);
        stream.ReadExactly(_buffer, 0, head);
        if (_words.Length < CharactersKept)
        {
            Keep(Dataset.Abbreviate(Encoding.Latin1.GetString(_buffer, 0, head)));
        }

        for (int left = length - head; left > 0; left -= _buffer.Length)
        {
            stream.ReadExactly(_buffer, 0, Math.Min(left, _buffer.Length));
        }

        Bytes += length;
    }

    /// <summary>Skips line ends first: they follow a string, but not an RDB file.</summary>
    private string ReadLine()
    {
        int length = 0;
        for (int next; (next = stream.ReadByte()) != '\n' || length == 0; Bytes++)
        {
            _buffer[length] = next < 0 ? throw new EndOfStreamException() : (byte)next;
            length += next is '\r' or '\n' ? 0 : 1;
        }

        return Encoding.Latin1.GetString(_buffer, 0, length);
    }

    private void Keep(string word)
    {
        if (_words.Length < CharactersKept)
        {
            _words.Append(word).Append(' ');
        }
    }
}
