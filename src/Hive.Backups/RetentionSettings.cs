using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Backups;

/// <summary>The settings that say how many backups stay. Each backup has those of its time. Pure.</summary>
internal sealed record RetentionSettings(int Newest, int Days = 0, int Weeks = 0, int Months = 0)
{
    private const int MostAllowed = 1000;

    public static RetentionSettings Of(ClusterSettings settings) => new(
        settings.Get(SettingTable.BackupsKept),
        settings.Get(SettingTable.BackupsKeptDaily),
        settings.Get(SettingTable.BackupsKeptWeekly),
        settings.Get(SettingTable.BackupsKeptMonthly));

    /// <summary>Returns the patch that raises each lower setting of the cluster to this one. It is empty if none is lower.</summary>
    public JsonObject PatchFor(ClusterSettings settings)
    {
        (Setting<int> Setting, int Count)[] wanted =
        [
            (SettingTable.BackupsKept, Newest),
            (SettingTable.BackupsKeptDaily, Days),
            (SettingTable.BackupsKeptWeekly, Weeks),
            (SettingTable.BackupsKeptMonthly, Months),
        ];
        JsonObject patch = [];
        foreach ((Setting<int> setting, int count) in wanted)
        {
            int allowed = Math.Min(count, MostAllowed);
            if (allowed > settings.Get(setting)) patch[setting.Name] = allowed.ToString(CultureInfo.InvariantCulture);
        }
        return patch;
    }
}
