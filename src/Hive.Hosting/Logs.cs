using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// Logs of queens and drones. They go to standard error, so that standard output contains only the
/// output of tasks.
/// </summary>
internal static class Logs
{
    public const string Text = "text", Json = "json";
    private const string Timestamps = "yyyy-MM-ddTHH:mm:ss.fffZ";

    /// <param name="form"><see cref="Text"/>: readable lines. <see cref="Json"/>: one object per
    /// line, with all fields.</param>
    public static ILoggerFactory Create(LogLevel level, string form) => LoggerFactory.Create(builder =>
    {
        builder.SetMinimumLevel(level).AddFilter("Microsoft", LogLevel.Warning);
        if (form == Json)
        {
            builder.AddJsonConsole(format =>
            {
                format.UseUtcTimestamp = true;
                format.TimestampFormat = Timestamps;
            });
        }
        else
        {
            builder.AddSimpleConsole(format =>
            {
                format.SingleLine = true;
                format.UseUtcTimestamp = true;
                format.TimestampFormat = Timestamps + " ";
            });
        }
        builder.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
    });
}
