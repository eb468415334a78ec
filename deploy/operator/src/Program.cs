using Marekvs.Operator;

// After SIGTERM there is a lease to give back; Kubernetes allows 30 s.
return await OperatorCommand.Create(TimeProvider.System).Parse(args)
    .InvokeAsync(new() { ProcessTerminationTimeout = TimeSpan.FromSeconds(20) });
