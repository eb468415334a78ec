using System.Text;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Settings;

namespace Marekvs.Host.Tls;

/// <summary>TLS cannot work as it is set; the message says what to do.</summary>
internal sealed class TlsException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>What the PEM files say at one moment. A change is told from their content: dates say little of files that are
/// copied into place or mounted behind links.</summary>
internal sealed record TlsFiles(
    string ServerCertificate, string ServerKey, string ClientCertificate, string ClientKey, string Authorities)
{
    /// <exception cref="TlsException">One cannot be read.</exception>
    public static TlsFiles Read(TlsOptions options, NodeSettings settings)
    {
        // Files that were joined have their byte-order marks in the middle.
        string textOf(string file) => file.Length == 0
            ? ""
            : Encoding.UTF8.GetString(SavedText.Read(settings.PathOf(file)).Bytes).Replace('\uFEFF', '\n');

        try
        {
            IEnumerable<string> listed = options.AuthoritiesDirectory.Length == 0
                ? []
                : Directory.GetFiles(settings.PathOf(options.AuthoritiesDirectory))
                    .Where(IsCertificate).Order(StringComparer.Ordinal);
            return new TlsFiles(
                textOf(options.Server.Certificate), textOf(options.Server.Key),
                textOf(options.Client.Certificate), textOf(options.Client.Key),
                string.Join('\n', listed.Append(options.AuthoritiesFile).Select(textOf)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new TlsException(e.Message, e);
        }
    }

    /// <summary>OpenSSL names them by a hash and a digit.</summary>
    private static bool IsCertificate(string file) =>
        Path.GetExtension(file) is ".pem" or ".crt" or ['.', >= '0' and <= '9'] && File.Exists(FileReplacement.TargetOf(file));
}
