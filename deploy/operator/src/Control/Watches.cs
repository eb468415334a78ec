using System.Runtime.ExceptionServices;
using System.Text.Json;
using k8s;
using k8s.Models;
using Marekvs.Operator.Model;

namespace Marekvs.Operator.Control;

/// <summary>Tells that something has changed in a namespace, and not what: a watch that lags or fails can only delay.</summary>
internal sealed class Watches(IKubernetes api, string space, TimeProvider time, TextWriter log)
{
    private const string Own = "app.kubernetes.io/name=marekvs";
    private const int Gone = 410;

    /// <summary>A connection that has died in silence is given up after this.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    private static readonly Action<Exception> Fail = ExceptionDispatchInfo.Throw;

    private delegate IAsyncEnumerable<(WatchEventType Type, T Item)> Open<T>(string? since, CancellationToken cancellation);

    public Task RunAsync(Action changed, CancellationToken stopping) => Task.WhenAll(
        FollowAsync(
            "clusters",
            end => api.CustomObjects.ListNamespacedCustomObjectAsync(
                MarekvsCluster.Group, MarekvsCluster.Version, space, MarekvsCluster.Plural, limit: 1, cancellationToken: end),
            (since, end) => api.CustomObjects.WatchListNamespacedCustomObjectAsync(
                MarekvsCluster.Group, MarekvsCluster.Version, space, MarekvsCluster.Plural,
                allowWatchBookmarks: true, resourceVersion: since, onError: Fail, cancellationToken: end),
            changed, stopping),
        FollowAsync(
            "pods",
            end => api.CoreV1.ListNamespacedPodAsync(space, limit: 1, cancellationToken: end),
            (since, end) => api.CoreV1.WatchListNamespacedPodAsync(
                space, allowWatchBookmarks: true, labelSelector: Own, resourceVersion: since, onError: Fail, cancellationToken: end),
            changed, stopping),
        FollowAsync(
            "jobs",
            end => api.BatchV1.ListNamespacedJobAsync(space, limit: 1, cancellationToken: end),
            (since, end) => api.BatchV1.WatchListNamespacedJobAsync(
                space, allowWatchBookmarks: true, labelSelector: Own, resourceVersion: since, onError: Fail, cancellationToken: end),
            changed, stopping));

    /// <summary>A watch that ends is taken up where it was. The first, and one whose version the server has forgotten,
    /// begins at that of a list: a server on an older etcd refuses watches that name none.</summary>
    private async Task FollowAsync<TList, T>(
        string what, Func<CancellationToken, Task<TList>> list, Open<T> open, Action changed, CancellationToken stopping)
    {
        string? complaint = null;
        string? since = null;
        while (!stopping.IsCancellationRequested)
        {
            using var lifetime = new CancellationTokenSource(Lifetime, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, lifetime.Token);
            try
            {
                if (since is null)
                {
                    since = VersionOf(await list(either.Token));
                    changed();
                }

                await foreach ((WatchEventType type, T item) in open(since, either.Token))
                {
                    (since, complaint) = (VersionOf(item), null);
                    if (type != WatchEventType.Bookmark)
                    {
                        changed();
                    }
                }
            }
            catch (Exception e) when (e.Status()?.Code == Gone)
            {
                since = null;
            }
            catch (Exception e) when (either.IsCancellationRequested || e.GetBaseException() is EndOfStreamException)
            {
                // The client throws the latter at a watch that ends without any event.
            }
            catch (Exception e)
            {
                if (e.Explain() != complaint)
                {
                    complaint = e.Explain();
                    log.WriteLine($"The watch of {what} failed, will try again: {complaint}");
                }
            }

            await Task.Delay(ControlLoop.Interval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static string? VersionOf(object? found) => found switch
    {
        JsonElement untyped => untyped.GetProperty("metadata").GetProperty("resourceVersion").GetString(),
        IMetadata<V1ListMeta> list => list.Metadata.ResourceVersion,
        _ => (found as IMetadata<V1ObjectMeta>)?.ResourceVersion(),
    };
}
