using System.Text;

namespace Marekvs.Modules.Http;

/// <summary>A user's name and password as HTTP Basic sends them, in bytes; without a name the default user's.</summary>
/// <param name="Name">The user.</param>
/// <param name="Password">The password.</param>
internal sealed record BasicCredentials(byte[] Name, byte[] Password)
{
    private const string Scheme = "Basic ";

    /// <summary>Reads the header <c>Authorization</c>.</summary>
    /// <param name="header">Its value.</param>
    /// <returns>Null when it has no such credentials.</returns>
    public static BasicCredentials? Parse(string header)
    {
        byte[] bytes = new byte[header.Length];
        if (!header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) ||
            !Convert.TryFromBase64String(header[Scheme.Length..].Trim(), bytes, out int length))
        {
            return null;
        }

        int colon = Array.IndexOf(bytes, (byte)':', 0, length);
        return colon < 0 ? null : new BasicCredentials(
            colon == 0 ? Encoding.ASCII.GetBytes("default") : bytes[..colon],
            bytes[(colon + 1)..length]);
    }
}
