using Marekvs.Cluster.Tests.Manual;
using Marekvs.Cluster.Tests.Soak;
using Marekvs.Testing.Processes;
using Microsoft.Testing.Platform.Builder;

namespace Marekvs.Cluster.Tests;

/// <summary>The tests of this folder, or the tools <c>soak</c>, <c>upgrade</c> and <c>demo</c>.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] args)
    {
        if (args is ["soak" or "upgrade", .. string[] rest])
        {
            NodeRuntime.CompileQuickly();
            return await (args[0] == "soak" ? SoakTool.RunAsync(rest) : UpgradeRun.RunAsync(rest));
        }

        if (args is ["demo"])
        {
            await MergeDemo.RunAsync(Console.Out);
            return 0;
        }

        ITestApplicationBuilder builder = await TestApplication.CreateBuilderAsync(args);
        SelfRegisteredExtensions.AddSelfRegisteredExtensions(builder, args);
        using ITestApplication application = await builder.BuildAsync();
        return await application.RunAsync();
    }
}
