using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Tracking;

[assembly: MarekvsPlugin(typeof(TrackingModule), typeof(ClientTracking))]
