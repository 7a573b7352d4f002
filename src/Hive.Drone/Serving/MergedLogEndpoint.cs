using Hive.Drone.Runtimes;
using Hive.Drone.Shell;
using Hive.Objects;
using Hive.Objects.Contracts;
using Microsoft.AspNetCore.Http;

namespace Hive.Drone.Serving;

/// <summary>Serves <c>/mergedLogs/NAMESPACE/POD</c>: the newest lines of this node's present and former pods.</summary>
internal static class MergedLogEndpoint
{
    /// <returns>Zero if the request was answered, otherwise the reason why it is refused.</returns>
    public static async Task<(int Code, string Reason)> ServeAsync(
        HttpContext context, FormerLogs? logs, string space, string name, DateTimeOffset now)
    {
        IQueryCollection asked = context.Request.Query;
        if (logs is null) return (503, "the drone is starting");
        if (LogQuery.TryRead(asked, now, out string problem) is not { } query) return (400, problem);
        if (!LabelQuery.TryParse($"{asked["labelSelector"]}", out LabelQuery? selector, out problem)) return (400, problem);
        bool isLimited = Time.TryParse($"{asked["createdSince"]}", out Time oldest);
        string container = $"{asked["container"]}";
        DateTimeOffset since = query.Since ?? DateTimeOffset.MinValue;
        var window = new LogWindow(query.TailLines);

        bool IsChosen(ObjectMeta pod) => (name == LogWindow.AllPods || name == pod.Name)
            && selector.Matches(pod.Labels)
            && (!isLimited || pod.CreationTimestamp >= oldest);

        void Take(PodLogLine line)
        {
            if (line.Time >= since && (container.Length == 0 || container == line.Container)) window.Add(line);
        }

        try
        {
            await logs.ReadAsync(space, IsChosen, since, Take, context.RequestAborted);
        }
        catch (Exception failure) when (failure is IOException or RuntimeUnavailableException)
        {
            return (503, failure.Message);
        }
        context.Response.ContentType = "text/plain";
        if (window.IsCut) context.Response.Headers[LogWindow.CutHeader] = "true";
        await context.Response.WriteAsync(string.Join('\n', window.Lines), context.RequestAborted);
        return default;
    }
}
