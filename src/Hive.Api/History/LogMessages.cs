using Microsoft.Extensions.Logging;

namespace Hive.Api.History;

/// <summary>The log messages of the timeline.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(Level = LogLevel.Error, Message = "The timeline in {Folder} cannot be kept: {Problem}. The queen goes on without it")]
    public static partial void TimelineFails(this ILogger log, string folder, string problem);

    [LoggerMessage(Level = LogLevel.Error, Message = "The timeline in {Folder} failed unexpectedly. The queen goes on without it")]
    public static partial void TimelineHasBug(this ILogger log, Exception bug, string folder);

    [LoggerMessage(Level = LogLevel.Information, Message = "The timeline in {Folder} is written again")]
    public static partial void TimelineWorks(this ILogger log, string folder);

    [LoggerMessage(Level = LogLevel.Error,
        Message = "The timeline's file {File} is damaged or missing; other queens are asked for its records")]
    public static partial void TimelineDamaged(this ILogger log, string file);

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "The timeline after revision {Revision} belongs to another history of the cluster, and is dropped")]
    public static partial void TimelineDiverged(this ILogger log, long revision);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The timeline's disk is too slow: {Count} revisions were not recorded")]
    public static partial void TimelineOverflowed(this ILogger log, long count);

    [LoggerMessage(Level = LogLevel.Information, Message = "The timeline got the revisions after {After} up to {Last} from {Source}")]
    public static partial void TimelineFilled(this ILogger log, long after, long last, string source);

    [LoggerMessage(Level = LogLevel.Debug, Message = "{Source} did not answer a question of the timeline: {Problem}")]
    public static partial void TimelineNotAnswered(this ILogger log, string source, string problem);
}
