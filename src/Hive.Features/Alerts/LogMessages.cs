using Microsoft.Extensions.Logging;

namespace Hive.Features.Alerts;

internal static partial class LogMessages
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "The receivers of alerts are not kept for a start without a majority: {Problem}")]
    public static partial void AlertsNotKept(this ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The receiver {Receiver} has not got its message: {Problem}")]
    public static partial void AlertNotSent(this ILogger log, string receiver, string problem);
}
