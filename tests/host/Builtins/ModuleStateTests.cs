using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Wire = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Builtins;

/// <summary>What the host keeps for modules.</summary>
[TestClass]
public sealed class ModuleStateTests
{
    [TestMethod]
    public async Task Reset_OfAConnection_ForgetsItsFieldsets()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Run("HIMPORT PREPARE u a");
        Assert.AreEqual(Wire.Ok, client.Run("HIMPORT SET h u 1"));
        client.Run("RESET");
        Assert.AreEqual(Wire.Error("ERR no such fieldset"), client.Run("HIMPORT SET h u 1"));
    }

    [TestMethod]
    public async Task IdempotencyDefaults_OfSettingsAndConfigSet_AreTakenOnOnce()
    {
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_STREAM_IDMP_DURATION", "500"));
        using RedisConnection client = node.Connect();
        client.Run("CONFIG SET stream-idmp-maxsize 7");
        client.Run("XADD s IDMPAUTO p * f v");
        client.Run("CONFIG SET stream-idmp-maxsize 8");
        Assert.Contains(Wire.Integer(500) + Wire.Bulk("idmp-maxsize") + Wire.Integer(7), client.Run("XINFO STREAM s"));
    }
}
