using Marekvs.Host.Settings;
using Marekvs.Host.Settings.RedisConf;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Settings;

[TestClass]
public sealed class DefaultAddressTests
{
    [TestMethod]
    [DataRow("", "*:6379")]
    [DataRow("port 7000", "*:7000")]
    [DataRow("bind 127.0.0.2", "127.0.0.2:6379")]
    public void AddressOfTheImage_WinsOverModulesJson_AndYieldsToRedisConf(string conf, string expected)
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.Combine("modules.json"), """{ "listen": { "resp": "127.0.0.1:1" } }""");
        File.WriteAllText(directory.Combine("redis.conf"), conf);
        List<string> mistakes = [];
        NodeSettings settings = SettingsReader.Read(
            directory.Combine("modules.json"), new Dictionary<string, string> { ["MAREKVS_DEFAULT_RESP_ADDR"] = "*:6379" }, mistakes,
            new RedisArguments(directory.Combine("redis.conf"), Input: null, []));

        Assert.IsEmpty(mistakes);
        Assert.IsEmpty(settings.Strays);
        Assert.AreEqual(expected, $"{settings.Get(SettingTable.RespAddress)}");
    }
}
