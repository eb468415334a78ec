using Marekvs.Operator;

// After SIGTERM there is a lease to give back, or an upload to abort; Kubernetes allows 30 s.
return await OperatorCommand.Create(TimeProvider.System).Parse(args)
    .InvokeAsync(new() { ProcessTerminationTimeout = TimeSpan.FromSeconds(20) });
