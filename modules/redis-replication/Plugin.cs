using Marekvs.Abstractions.Modules;
using Marekvs.Modules.RedisReplication;
using Marekvs.Modules.RedisReplication.Following;
using Marekvs.Modules.RedisReplication.Import;
using Marekvs.Modules.RedisReplication.Replicas;
using Marekvs.Modules.RedisReplication.Sharding;

[assembly: MarekvsPlugin(
    typeof(ReplicationNode), typeof(FollowingModule), typeof(MasterModule), typeof(ImportCommands), typeof(LoadModule), typeof(ShareServer))]
