using Marekvs.Operator;

return await OperatorCommand.Create(TimeProvider.System).Parse(args).InvokeAsync();
