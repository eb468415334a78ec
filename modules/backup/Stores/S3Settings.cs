using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Backup.Stores;

/// <summary>The <c>s3.*</c> settings. Credentials are explicit: no profile or metadata service is asked.</summary>
internal sealed record S3Settings(string Region, string AccessKey, string SecretKey, string Secrets, bool IsVirtualHosted, string Proxy)
{
    private string SessionToken { get; init; } = "";

    public static S3Settings Of(INodeSettings settings) => new(
        settings.Read<string>("s3.region"), settings.Read<string>("s3.accessKeyId"), settings.Read<string>("s3.secretAccessKey"),
        settings.Read<string>("s3.secrets"), settings.Read<bool>("s3.virtualHostedStyle"), settings.Read<string>("s3.proxy"));

    /// <summary>A tool reads the variables of those settings, and else the usual ones of AWS.</summary>
    public static S3Settings Of(IReadOnlyDictionary<string, string> environment)
    {
        string Own(string name) => environment.GetValueOrDefault($"MAREKVS_S3_{name}", "");
        string Either(string name, string otherwise = "") => Own(name) is [_, ..] own ? own : environment.GetValueOrDefault($"AWS_{name}", otherwise);
        return new(
            Either("REGION", "us-east-1"), Either("ACCESS_KEY_ID"), Either("SECRET_ACCESS_KEY"), Own("SECRETS"),
            Own("VIRTUAL_HOSTED_STYLE").ToUpperInvariant() is "TRUE" or "YES" or "1", Own("PROXY"))
        {
            SessionToken = Own("ACCESS_KEY_ID").Length > 0 ? "" : environment.GetValueOrDefault("AWS_SESSION_TOKEN", ""),
        };
    }

    /// <summary>Reads them anew, because temporary credentials may be renewed during a transfer.</summary>
    public (string AccessKey, string SecretKey, string? SessionToken) ReadCredentials() =>
        (ReadSecret("access-key-id") ?? AccessKey, ReadSecret("secret-access-key") ?? SecretKey,
            ReadSecret("session-token") ?? (SessionToken.Length > 0 ? SessionToken : null));

    public string? ReadSecret(string name) =>
        Secrets.Length > 0 && File.Exists(Path.Combine(Secrets, name)) ? File.ReadAllText(Path.Combine(Secrets, name)).Trim() : null;
}
