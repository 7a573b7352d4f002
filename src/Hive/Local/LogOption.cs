using System.CommandLine;
using Hive.Hosting;

namespace Hive.Local;

/// <summary>The option for the form of a log.</summary>
internal static class LogOption
{
    public static readonly Option<string> Form = CreateForm();

    private static Option<string> CreateForm()
    {
        var form = new Option<string>("--log-format")
        {
            Description = "text, or json: one object on each line",
            DefaultValueFactory = _ => Logs.Text,
        };
        form.AcceptOnlyFromAmong(Logs.Text, Logs.Json);
        return form;
    }
}
