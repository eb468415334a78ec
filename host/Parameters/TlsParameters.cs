using Marekvs.Host.Settings;
using Marekvs.Host.Tls;
using static Marekvs.Host.Parameters.ConfigParameter;

namespace Marekvs.Host.Parameters;

/// <summary>The parameters of TLS. Setting any of them reads all files again.</summary>
internal sealed class TlsParameters(NodeTls tls)
{
    public IEnumerable<ConfigParameter> Create() =>
    [
        .. Pair("tls", o => o.Server, (o, v) => o with { Server = v },
            SettingTable.TlsCertificate, SettingTable.TlsKey, SettingTable.TlsKeyPassword),
        .. Pair("tls-client", o => o.Client, (o, v) => o with { Client = v },
            SettingTable.TlsClientCertificate, SettingTable.TlsClientKey, SettingTable.TlsClientKeyPassword),
        Text("tls-ca-cert-file", SettingTable.TlsAuthorities, o => o.AuthoritiesFile, (o, v) => o with { AuthoritiesFile = v }),
        Text("tls-ca-cert-dir", SettingTable.TlsAuthoritiesDirectory,
            o => o.AuthoritiesDirectory, (o, v) => o with { AuthoritiesDirectory = v }),
        Text("tls-protocols", SettingTable.TlsProtocols, o => o.Protocols, (o, v) => o with { Protocols = v }),
        Word("tls-auth-clients", SettingTable.TlsClientCertificates, ["no", "yes", "optional"],
            o => o.ClientCertificates, (o, v) => o with { ClientCertificates = v }),
        Word("tls-auth-clients-user", SettingTable.TlsUserFrom, ["CN", "URI", "off"],
            o => o.UserFrom, (o, v) => o with { UserFrom = v }),
        Word("tls-cluster", SettingTable.TlsBetweenNodes, ["no", "yes", "optional"],
            o => o.BetweenNodes, (o, v) => o with { BetweenNodes = v }),
        Switch("tls-replication", SettingTable.TlsToMaster, o => o.ToMaster, (o, v) => o with { ToMaster = v }),
        Switch("tls-session-caching", SettingTable.TlsResumesSessions,
            o => o.ResumesSessions, (o, v) => o with { ResumesSessions = v }),
        Of(SettingTable.TlsReloadSeconds, Number("tls-auto-reload-interval",
            () => tls.Wanted.ReloadSeconds, v => tls.Wanted = tls.Wanted with { ReloadSeconds = (int)v }, 0, int.MaxValue)),
    ];

    private IEnumerable<ConfigParameter> Pair(
        string prefix, Func<TlsOptions, KeyPair> get, Func<TlsOptions, KeyPair, TlsOptions> set,
        Setting certificate, Setting key, Setting password) =>
    [
        Text($"{prefix}-cert-file", certificate, o => get(o).Certificate, (o, v) => set(o, get(o) with { Certificate = v })),
        Text($"{prefix}-key-file", key, o => get(o).Key, (o, v) => set(o, get(o) with { Key = v })),
        Text($"{prefix}-key-file-pass", password, o => get(o).Password, (o, v) => set(o, get(o) with { Password = v })),
    ];

    private ConfigParameter Text(
        string name, Setting setting, Func<TlsOptions, string> get, Func<TlsOptions, string, TlsOptions> set) =>
        Of(setting, new(name, () => get(tls.Wanted), (string value, out Action change) =>
        {
            change = () => tls.Wanted = set(tls.Wanted, value);
            return null;
        }));

    private ConfigParameter Switch(
        string name, Setting setting, Func<TlsOptions, bool> get, Func<TlsOptions, bool, TlsOptions> set) =>
        Of(setting, YesNo(name, () => get(tls.Wanted), value => tls.Wanted = set(tls.Wanted, value)));

    private ConfigParameter Word<T>(
        string name, Setting setting, string[] words, Func<TlsOptions, T> get, Func<TlsOptions, T, TlsOptions> set)
        where T : struct, Enum => Of(setting, Choice(
            name, words,
            () => words.Intersect([$"{get(tls.Wanted)}"], StringComparer.OrdinalIgnoreCase).Single(),
            word => tls.Wanted = set(tls.Wanted, Enum.Parse<T>(word, ignoreCase: true))));

    private static ConfigParameter Of(Setting setting, ConfigParameter parameter) =>
        parameter with { Kept = setting, IsSecret = setting.IsSecret, IsOfTls = true };
}
