using System.Text;
using Marekvs.Abstractions.Rdb;

namespace Marekvs.Host.Tests.Following;

/// <summary>RDB files by the published format.</summary>
internal static class HandMadeRdb
{
    /// <param name="header">Name and version.</param>
    /// <param name="parts">A byte and an array of them stand for themselves, an int for a length, a long for 8 bytes, a
    /// string for one, and a list of them for a listpack.</param>
    public static byte[] File(string header, params object[] parts)
    {
        var file = new RdbWriter();
        file.WriteBytes(Encoding.ASCII.GetBytes(header));
        Array.ForEach([.. parts, RdbOpcode.End], part => Write(file, part));
        file.WriteInt64((long)Crc64.Of(file.Written));
        return file.Written.ToArray();
    }

    /// <summary>A file with one string.</summary>
    public static byte[] With(string key, string value) => File("REDIS0009", RdbValueType.String, key, value);

    public static List<string> Listpack(params List<string> entries) => entries;

    private static void Write(RdbWriter file, object part)
    {
        switch (part)
        {
            case int length:
                file.WriteLength((ulong)length);
                break;
            case long number:
                file.WriteInt64(number);
                break;
            case string text:
                file.WriteString(Encoding.Latin1.GetBytes(text));
                break;
            case List<string> entries:
                var pack = new ListpackWriter();
                entries.ForEach(entry => pack.Add(Encoding.Latin1.GetBytes(entry)));
                file.WriteString(pack.Complete());
                break;
            default:
                file.WriteBytes(part as byte[] ?? [(byte)part]);
                break;
        }
    }
}
