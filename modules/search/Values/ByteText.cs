using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Search.Values;

/// <summary>This module keeps arguments, names and values as <em>byte strings</em>: one character for each byte. So binary data survives,
/// and ordinal order is byte order.</summary>
internal static class ByteText
{
    public static string Of(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    public static byte[] ToBytes(this string text) => Encoding.Latin1.GetBytes(text);

    public static string ToUnicode(string text) => Ascii.IsValid(text) ? text : Encoding.UTF8.GetString(text.ToBytes());

    public static string FromUnicode(string unicode) => Ascii.IsValid(unicode) ? unicode : Of(Encoding.UTF8.GetBytes(unicode));

    public static bool Is(this string text, string keyword) => Ascii.EqualsIgnoreCase(text, keyword);

    public static string ToLower(string text) => ChangeCase(text, static unicode => unicode.ToLowerInvariant());

    public static string ToUpper(string text) => ChangeCase(text, static unicode => unicode.ToUpperInvariant());

    public static string TrimSpace(string text) => text.Trim(' ', '\t', '\r', '\n');

    /// <summary>Accepts infinities, but not NaN.</summary>
    public static bool TryParseNumber(string text, out double number) => RedisNumber.TryParseDouble(text.ToBytes(), out number) && !double.IsNaN(number);

    public static void WriteText(this RecordWriter writer, string text)
    {
        writer.WriteLength(text.Length);
        Encoding.Latin1.GetBytes(text, writer.Reserve(text.Length));
    }

    public static string ReadText(this ref RecordReader reader) => Of(reader.ReadBytes(reader.ReadLength()));

    public static void WriteTexts(this RecordWriter writer, IReadOnlyList<string> texts)
    {
        writer.WriteLength(texts.Count);
        foreach (string text in texts)
        {
            writer.WriteText(text);
        }
    }

    public static string[] ReadTexts(this ref RecordReader reader)
    {
        string[] texts = new string[reader.ReadLength()];
        for (int i = 0; i < texts.Length; i++)
        {
            texts[i] = reader.ReadText();
        }

        return texts;
    }

    public static void WriteDouble(this RecordWriter writer, double number) => BinaryPrimitives.WriteDoubleLittleEndian(writer.Reserve(sizeof(double)), number);

    public static double ReadDouble(this ref RecordReader reader) => BinaryPrimitives.ReadDoubleLittleEndian(reader.ReadBytes(sizeof(double)));

    /// <summary>What is not UTF-8 stays as it is.</summary>
    private static string ChangeCase(string text, Func<string, string> change) =>
        Ascii.IsValid(text) ? change(text) : System.Text.Unicode.Utf8.IsValid(text.ToBytes()) ? FromUnicode(change(ToUnicode(text))) : text;
}
