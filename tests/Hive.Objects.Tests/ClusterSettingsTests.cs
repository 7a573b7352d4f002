using System.Text;
using Xunit;

namespace Hive.Objects.Tests;

public sealed class ClusterSettingsTests
{
    [Fact]
    public void Every_default_passes_its_check() => Assert.All(SettingTable.All, setting => Assert.Null(setting.Check(setting.Default)));

    [Fact]
    public void Only_a_cluster_of_an_earlier_release_fences()
    {
        Assert.True(ClusterSettings.Read(ClusterSettings.Unstored(isFounded: true).ToJson()).Get(SettingTable.FenceStatefulSets));
        Assert.False(ClusterSettings.Read(ClusterSettings.Unstored(isFounded: false).ToJson()).Get(SettingTable.FenceStatefulSets));
    }

    [Fact]
    public void Change_keeps_the_settings_of_a_later_release()
    {
        ClusterSettings changed = ClusterSettings.Read("""{"later":"x"}"""u8.ToArray()).With(SettingTable.EvictAfter, "1m30s");

        Assert.Equal(90, changed.Get(SettingTable.EvictAfter));
        Assert.Equal("""{"controllerAccounts":"false","singleWriter":"false","evictAfter":"1m30s","later":"x"}""",
            Encoding.UTF8.GetString(changed.ToJson()));
    }

    [Fact]
    public void Cluster_of_an_earlier_release_keeps_the_shared_user_of_controllers_until_it_is_set()
    {
        static bool Stored(ClusterSettings settings) => ClusterSettings.Read(settings.ToJson()).Get(SettingTable.ControllerAccounts);
        ClusterSettings earlier = ClusterSettings.Read("{}"u8.ToArray());

        Assert.False(Stored(earlier));
        Assert.False(Stored(ClusterSettings.Inherited));
        Assert.True(Stored(earlier.With(SettingTable.ControllerAccounts, "true")));
        Assert.True(Stored(ClusterSettings.Defaults));
    }

    [Theory]
    [InlineData("""{"evictAfter":"soon"}""")]
    [InlineData("[]")]
    [InlineData("")]
    public void Damaged_record_gives_the_default_and_says_so(string json)
    {
        ClusterSettings settings = ClusterSettings.Read(Encoding.UTF8.GetBytes(json));

        Assert.Equal(300, settings.Get(SettingTable.EvictAfter));
        Assert.Single(settings.Problems);
    }
}
