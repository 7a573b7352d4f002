using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>Connects a <see cref="LoopSupervisor"/> with the log of its process.</summary>
internal static class LoopLog
{
    public static LoopSupervisor NewSupervisor(ILogger log) => new(TimeProvider.System) { Log = news => Write(log, news) };

    private static void Write(ILogger log, LoopEvent news)
    {
        if (news.Problem is null) log.LoopRecovered(news.Name);
        else log.LoopFailed(news.Exception is null ? LogLevel.Warning : LogLevel.Error, news.Exception, news.Name, news.Problem);
    }
}
