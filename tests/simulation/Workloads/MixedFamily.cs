namespace Marekvs.Simulation.Tests.Workloads;

/// <summary>Commands of which the outcome under concurrency is nobody's to foretell: all nodes must agree on it.
/// </summary>
/// <param name="name">Of the keys.</param>
/// <param name="commands">Write <c>K</c> for a key, <c>L</c> for another, <c>U</c> for a unique text, <c>T</c> for some
/// milliseconds, <c>D</c> for up to four days in seconds, <c>LOCK</c> and <c>UNLOCK</c> for scripts.
/// Commands that are separated by semicolons form a transaction.</param>
internal sealed class MixedFamily(string name, params string[] commands) : Family(name)
{
    public override void Step(Client client, string key)
    {
        string other = Name + client.Random.Next(3);
        string time = client.Random.Next(1, 3000).ToString(System.Globalization.CultureInfo.InvariantCulture);
        string[] expand(string command) => [.. command.Split(' ').Select(word => word switch
        {
            "K" => key,
            "L" => other,
            "U" => client.Unique,
            "T" => time,
            "D" => $"{client.Random.Next(3600, 4 * 86_400)}",
            "LOCK" => Scripts.Lock,
            "UNLOCK" => Scripts.Unlock,
            _ => word,
        })];
        string[] chosen = commands[client.Random.Next(commands.Length)].Split("; ");
        if (chosen.Length == 1)
        {
            client.Run(expand(chosen[0]));
        }
        else
        {
            client.RunTogether(chosen.Select(command => (Action)(() => client.Run(expand(command)))));
        }
    }
}
