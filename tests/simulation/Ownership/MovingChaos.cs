namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>Everything that goes wrong where nodes keep a part, by chance. No last copy is ever destroyed.</summary>
internal sealed class MovingChaos(MovingCluster cluster, MovingWorkload workload, Random random)
{
    private const int NodesMax = 7;

    /// <summary>Clocks that jump apart stay within what nodes accept of each other.</summary>
    private const int JumpMax = 3000;

    private readonly HashSet<SimulatedNode> _jumped = [];

    public void Disturb()
    {
        if (random.Next(3) == 0)
        {
            cluster.Heal();
        }

        SimulatedNode[] active = [.. cluster.Active];
        random.Shuffle(active);
        if (active is not [SimulatedNode node, SimulatedNode other, ..])
        {
            return;
        }

        switch (random.Next(22))
        {
            case 0 when cluster.Nodes.Count < NodesMax:
                cluster.Add(node.Keeps, node.Region);
                break;
            case 1 when cluster.Nodes.Count < NodesMax:
                cluster.CutOff([cluster.Add(node.Keeps, node.Region), .. active[..random.Next(3)]]);
                break;
            case 2 or 3:
                cluster.Leave(node, active.Length <= cluster.Replicas || random.Next(2) == 0 ? Absence() : null);
                break;
            case 4 or 5:
                cluster.Kill(node, Absence());
                break;
            case 6:
                cluster.Kill(node, Absence());
                cluster.Kill(other, Absence());
                break;
            case 7:
                cluster.Nodes.FindAll(one => one.IsUp).ForEach(one => cluster.Kill(one, random.Next(10, 500)));
                break;
            case 8:
                LoseDisk(node, isReplaced: active.Length <= cluster.Replicas || random.Next(3) > 0);
                break;
            case 9 or 10:
                cluster.CutOff(active[..random.Next(1, 3)]);
                break;
            case 11:
                cluster.Trace($"what {node} sends is late");
                cluster.Network.Slow(node.Number, random.Next(50, 400));
                break;
            case 12:
                cluster.Trace($"{node} is starved");
                cluster.Of(node).TurnMilliseconds = 100 * random.Next(1, 8);
                break;
            case 13 when _jumped.Add(node):
                cluster.Trace($"the clock of {node} jumps");
                node.Time.Jump(TimeSpan.FromMilliseconds(random.Next(-JumpMax, JumpMax)));
                workload.DeadlineSlack = 2 * JumpMax;
                break;
            case 14:
                cluster.Trace($"{node} is flooded");
                workload.Flood(node);
                break;
            case 15 or 16:
                workload.LosePower(node, Absence());
                break;
            case 17:
                cluster.Nodes.FindAll(one => one.IsUp).ForEach(one => workload.LosePower(one, random.Next(10, 500)));
                break;
            case 18:
                workload.Flush(node);
                break;
            case 19:
                LeaveInHaste(node);
                break;
            default:
                cluster.Trace($"cut {node} -> {other}");
                cluster.Network.Cut(node.Number, other.Number);
                break;
        }
    }

    /// <summary>A node joins whom no journal tells all, and is somewhere in its bulk load when the next thing happens.</summary>
    public void BringNewcomer()
    {
        if (cluster.Nodes.Count < NodesMax && cluster.Active.FirstOrDefault(node => node.Keeper.Holding.Held.Count > 0) is { } holder)
        {
            cluster.OutrunJournal(holder);
            cluster.Add().Reader.Milliseconds = random.Next(100);
            workload.Write(random.Next(600));
        }
    }

    private int Absence() => random.Next(100, random.Next(2) == 0 ? 1000 : 6000);

    private void LeaveInHaste(SimulatedNode node)
    {
        int life = node.Life;
        cluster.Leave(node, Absence());
        workload.Write(random.Next(50, 500));
        if (node.IsUp && node.Life == life)
        {
            cluster.Stop(node, Absence());
        }
    }

    private void LoseDisk(SimulatedNode node, bool isReplaced)
    {
        workload.Settle();
        cluster.Kill(node, isReplaced ? Absence() : null);
        cluster.Trace($"wipe {node}");
        cluster.Of(node).Wipe();
    }
}
