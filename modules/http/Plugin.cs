using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Http;

[assembly: MarekvsPlugin(typeof(HttpService))]
