using System.Text;
using System.Text.Unicode;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Access;
using Marekvs.Host.Connections;
using Marekvs.Host.Parameters;

namespace Marekvs.Host.ClusterWide;

/// <summary>The subcommands of CLUSTER CONFIG. <c>requirepass</c> is stored as a password hash of the cluster-wide default user.</summary>
internal sealed class ClusterConfigCommands(ClusterParameters parameters, ClusterUsers users, RuntimeConfig config)
{
    private const string Password = "requirepass";

    public Reply Get(in CommandCall call)
    {
        List<byte[]> patterns = [.. AclWords.From(call.Args, 3).Select(AclWords.Bytes)];
        (string Name, string Value)[] found =
        [
            .. from one in parameters.Values
               from name in config.Find(one.Name)?.Names ?? [one.Name]
               where patterns.Exists(pattern => GlobPattern.Matches(pattern, Encoding.UTF8.GetBytes(name), ignoreCase: true))
               select (name, one.Value),
        ];
        call.Writer.Map(found.Length);
        foreach ((string name, string value) in found)
        {
            call.Writer.Bulk(name);
            call.Writer.Bulk(value);
        }

        return Reply.Written;
    }

    /// <summary>Checks all values before it changes any.</summary>
    public Reply Set(in CommandCall call)
    {
        if (call.Args.Count % 2 == 0)
        {
            return Reply.Error("ERR wrong number of arguments for 'cluster|config' command"u8);
        }

        List<(ConfigParameter Parameter, string? Value)> values = [];
        for (int i = 3; i < call.Args.Count; i += 2)
        {
            string name = Encoding.UTF8.GetString(call.Args[i]);
            string? mistake = Utf8.IsValid(call.Args[i + 1]) ? Add(values, name, Encoding.UTF8.GetString(call.Args[i + 1])) : "argument must be UTF-8 text";
            if (mistake is not null)
            {
                return Refuse("SET", name, mistake);
            }
        }

        var session = (Session)call.Session;
        if (TakePassword(values) is { Value: { } password } &&
            users.Set(UserDirectory.DefaultName, UserDirectory.RulesOfPassword(password), session) is { } refusal)
        {
            return Refuse("SET", Password, refusal);
        }

        session.HoldReply(parameters.Change(values));
        return Reply.Ok;
    }

    /// <summary>Replies with the number of parameters that were cluster-wide.</summary>
    public Reply Unset(in CommandCall call)
    {
        List<(ConfigParameter Parameter, string? Value)> values = [];
        foreach (string name in AclWords.From(call.Args, 3))
        {
            if (Add(values, name, value: null) is { } mistake)
            {
                return Refuse("UNSET", name, mistake);
            }
        }

        var session = (Session)call.Session;
        int count = TakePassword(values) is not null && users.Unset(UserDirectory.DefaultName, session) ? 1 : 0;
        count += parameters.Values.Count(shared => values.Exists(one => one.Parameter.Name == shared.Name));
        session.HoldReply(parameters.Change(values));
        return Reply.Integer(count);
    }

    private static Reply Refuse(string subcommand, string name, string mistake) =>
        Reply.Error($"ERR CLUSTER CONFIG {subcommand} failed (possibly related to argument '{name.ToLowerInvariant()}') - {mistake}");

    private static (ConfigParameter Parameter, string? Value)? TakePassword(List<(ConfigParameter Parameter, string? Value)> values)
    {
        int index = values.FindIndex(one => one.Parameter.Name == Password);
        if (index < 0)
        {
            return null;
        }

        (ConfigParameter, string?) password = values[index];
        values.RemoveAt(index);
        return password;
    }

    /// <returns>What is wrong with the parameter or its value, or null.</returns>
    private string? Add(List<(ConfigParameter Parameter, string? Value)> values, string name, string? value)
    {
        if (config.Find(name) is not { } parameter)
        {
            return "unknown parameter";
        }

        if (values.Exists(one => one.Parameter.Name == parameter.Name))
        {
            return "duplicate parameter";
        }

        values.Add((parameter, value));
        return parameter.Name == Password
            ? null
            : ClusterParameters.WhyNotShared(parameter) ?? (value is null ? null : parameter.Set!(value, out _) ?? parameter.CheckInCluster?.Invoke(value));
    }
}
