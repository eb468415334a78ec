using Marekvs.Cluster.Tests.Soak;
using Marekvs.Testing.Processes;
using Microsoft.Testing.Platform.Builder;

namespace Marekvs.Cluster.Tests;

/// <summary>The tests of this folder, or with <c>soak</c> its long run.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] args)
    {
        if (args is ["soak", .. string[] rest])
        {
            NodeRuntime.CompileQuickly();
            return await SoakTool.RunAsync(rest);
        }

        ITestApplicationBuilder builder = await TestApplication.CreateBuilderAsync(args);
        SelfRegisteredExtensions.AddSelfRegisteredExtensions(builder, args);
        using ITestApplication application = await builder.BuildAsync();
        return await application.RunAsync();
    }
}
