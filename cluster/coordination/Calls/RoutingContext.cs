using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Coordination;

/// <summary>The parts of a node that routing uses.</summary>
internal sealed record RoutingContext(Keyspace Keyspace, IRoutingHost Host, RoutingRules Rules, TimeProvider Time, ILogger Logger);
